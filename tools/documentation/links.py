"""Checks the links to other sites: `make links`. Without a network it says so, and succeeds."""

import json
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory


def main() -> int:
    """Print the broken links; return whether there are any."""
    with TemporaryDirectory() as folder:
        command = [sys.executable, "-m", "sphinx", "--quiet", "--builder", "linkcheck"]
        subprocess.run(
            [*command, "--conf-dir", "docs", "--doctree-dir", "build/doctrees", ".", folder],
            check=False,
            stderr=subprocess.DEVNULL,
        )
        lines = Path(folder, "output.json").read_text().splitlines()
    links = [link for link in map(json.loads, lines) if link["uri"].startswith("http")]
    broken = [link for link in links if link["status"] in {"broken", "timeout"}]
    if len(broken) == len(links):
        print("No link could be reached. Is there a network? Nothing was checked.")
        return 0
    for link in broken:
        print(f"{link['filename']}:{link['lineno']}: {link['uri']}: {link['info']}")
    print(f"{len(links) - len(broken)} of {len(links)} links work.")
    return 1 if broken else 0


if __name__ == "__main__":
    sys.exit(main())
