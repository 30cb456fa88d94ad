"""Updates the shell's translations: `python -m tools.translations [LANGUAGE...]`.

Naming a language that has no file yet creates one. Apps use `wraft web translate` instead.
"""

import sys
from collections.abc import Sequence

from wraft.web._tools.builder import BuildError
from wraft.web._tools.builder.languages import SHELL_LOCALES, shell_catalogue, shell_messages
from wraft.web._tools.builder.translation.po_file import PoFile
from wraft.web._tools.builder.translation.tags import parse_tag


def main(names: Sequence[str]) -> None:
    """Update the files of these languages, or else all, and then check them."""
    for name in names or sorted(path.stem for path in SHELL_LOCALES.glob("*.po")):
        tag = parse_tag(name, "LANGUAGE")
        file = PoFile(SHELL_LOCALES / f"{tag}.po", tag)
        print(file.update(message for message in shell_messages() if message.id))
        shell_catalogue(PoFile(file.path, tag))


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except BuildError as error:
        sys.exit(str(error))
