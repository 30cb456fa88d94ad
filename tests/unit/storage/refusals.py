from wraft.core import StorageError


def is_refusal(answer: object, words: str) -> bool:
    """Whether a storage has answered with a plain `StorageError` that has these words."""
    return type(answer) is StorageError and words in str(answer)
