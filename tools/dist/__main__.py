"""`python -m tools.dist` builds the archives into `build/dist`."""

from tools.dist.archives import build
from tools.dist.staging import repository

if __name__ == "__main__":
    folder = build(lambda line: print(f"== {line}", flush=True))
    print(f"== {len([*folder.glob('*.whl')])} wheels and their sources are in {folder}")
    if not repository():
        print("!! They have no links: set `repository` under [tool.dist] in pyproject.toml")
