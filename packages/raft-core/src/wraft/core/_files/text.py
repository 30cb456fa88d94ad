"""Reads the text files that a person may have written, or saved again in an editor."""

from collections.abc import Callable
from pathlib import Path


def read_text(path: Path, error_type: Callable[[str], Exception]) -> str:
    """Return the text of a UTF-8 file, without its BOM if it has one.

    :param error_type: raised for another encoding, with a message that names the file
    :raises OSError: the file cannot be read
    """
    try:
        return path.read_text(encoding="utf-8-sig")
    except UnicodeDecodeError:
        raise error_type(f"{path} is not UTF-8 text: save it as UTF-8") from None
