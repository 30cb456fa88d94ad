"""`wraft release` leads back from an edit that was made without a release."""

import subprocess
import sys
from functools import partial
from pathlib import Path

import pytest

from wraft.coordination import Coordination
from wraft.core.unstable import releases_of

SCRIPT = """
import asyncio, sys
from msgspec import Struct
from wraft.core import Context, command, query
from wraft.node import Member

class Shop(Struct):
    sold: int = 0

    @command
    def sell(self, context: Context) -> int:
        self.sold += 1
        return self.sold

    @query
    def total(self) -> int:
        return self.sold

async def main():
    async with Member(Shop(), sys.argv[1], listen="127.0.0.1:0", data_directory="data") as member:
        if "init" in sys.argv:
            await member.init(alone=True)
        await member.node.read(lambda _: None)
        while member.node.status().state.release < int(sys.argv[2]):
            await asyncio.sleep(0.01)
        print(await member.node.propose(Shop.sell()))

if __name__ == "__main__":
    asyncio.run(main())
"""


def run_in(folder: Path, arguments: str) -> str:
    command = [sys.executable, *arguments.split()]
    done = subprocess.run(
        command, cwd=folder, capture_output=True, text=True, timeout=60, check=False
    )
    return done.stderr if done.returncode else done.stdout.strip()


@pytest.mark.slow
@pytest.mark.parametrize("released_the_edit", [False, True])
def test_the_data_directory_has_the_code_from_before_an_edit(
    tmp_path: Path, released_the_edit: bool
) -> None:
    run = partial(run_in, tmp_path)
    key, script = run("-m wraft new"), tmp_path / "shop.py"
    script.write_text(SCRIPT)
    assert run(f"shop.py {key} 1 init") == "1"
    script.write_text(SCRIPT.replace("+= 1", "+= 10").replace("total", "count"))
    if released_the_edit:
        assert "made release 1" in run("-m wraft release shop:Shop")
    assert "`wraft release shop:Shop --from data`" in run(f"shop.py {key} 1")
    said = run("-m wraft release shop:Shop --from data")
    assert said.count("restored") == 1
    assert "can no longer call the query `total`" in said
    assert run(f"shop.py {key} 2") == "11"


@pytest.mark.nightly
@pytest.mark.parametrize("amends", [False, True])
def test_replacing_text_in_every_file_does_not_rewrite_history(
    tmp_path: Path, amends: bool
) -> None:
    run = partial(run_in, tmp_path)
    key = run("-m wraft new")
    # The member records a digest and crashes, so that its next start replays the log.
    crash = """sell()), flush=True)
        member.node._started().parts.recorded.record_before_stop()
        await member.node.propose(Shop.sell())
        os._exit(0)"""
    (tmp_path / "shop.py").write_text("import os" + SCRIPT.replace("sell()))", crash))
    run("-m wraft release shop:Shop")
    assert run(f"shop.py {key} 1 init") == "1"
    for file in tmp_path / "shop.py", *tmp_path.glob("_releases/*/shop.py"):
        file.write_text(file.read_text().replace("+= 1", "+= 10"))
    assert "`wraft release shop:Shop --from DATA_DIR`" in run("-m wraft release shop:Shop")
    if amends:
        run("-m wraft release shop:Shop --amend")
        assert "does not reproduce the state" in run(f"shop.py {key} 2")
    else:
        run("-m wraft release shop:Shop --from data")
        assert run(f"shop.py {key} 2") == "12"


@pytest.mark.slow
def test_a_release_copies_nothing_from_a_file_that_git_ignores(tmp_path: Path) -> None:
    subprocess.run(["git", "init", "--quiet"], cwd=tmp_path, check=True)
    (tmp_path / "local.py").write_text("PASSWORD = 'secret'")
    shop = "from local import PASSWORD" + SCRIPT.replace("+= 1", "+= len(PASSWORD)")
    (tmp_path / "shop.py").write_text(shop)
    (tmp_path / ".gitignore").write_text("/local.py")
    assert "local.py, which is git-ignored" in run_in(tmp_path, "-m wraft release shop:Shop")
    assert not (tmp_path / "_releases").exists()
    (tmp_path / ".gitignore").write_text("*")
    assert "made release 1" in run_in(tmp_path, "-m wraft release shop:Shop")


def test_coordination_has_its_latest_release() -> None:
    assert releases_of(Coordination).is_released, (
        "run `wraft release coordination`, and commit the result"
    )


@pytest.mark.slow
def test_a_state_that_could_never_be_released_stores_nothing(tmp_path: Path) -> None:
    run = partial(run_in, tmp_path)
    (tmp_path / "shop.py").write_text(SCRIPT.replace("+= 1", "+= len(__file__)"))
    said = run(f"shop.py {run('-m wraft new')} 1 init")
    assert "Shop could never be updated, because it uses __file__" in said
    assert not (tmp_path / "data").exists()
