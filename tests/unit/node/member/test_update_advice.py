"""Each mistake in an update gets advice, and following it literally leaves the data correct."""

import py_compile
import re
import shutil
import sys
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from importlib import import_module, invalidate_caches
from pathlib import Path
from random import Random
from typing import Any

import pytest
from anyio import run_process, to_thread

from tests.headless.processes import Result, wraft
from tests.unit.core.releases import builds_in
from tests.waiting import eventually
from wraft.core import Config, Node, Refused
from wraft.core._release.authoring import compatibility
from wraft.core.errors import InvalidState, StateFailed
from wraft.node import Client, ClientRejected, Member
from wraft.node._data_directory import BackupFile
from wraft.node.testing import LocalCluster
from wraft.transport.common import Durability, new_key

pytestmark = pytest.mark.real_clock

STATE = "generated_bank:Bank"
EUROS = """
from msgspec import Struct
from wraft.core import Refused, command, query

class Overdrawn(Refused):
    pass

class Bank(Struct):
    balance: int = 0
    # fields

    @command
    def pay(self, amount: int) -> int:
        if self.balance + amount < 0:
            raise Overdrawn("Not enough money.")
        self.balance += amount
        return self.balance

    @query
    def total(self, at_least: int = 0) -> int:
        if self.balance < at_least:
            raise Overdrawn("Not enough money.")
        return self.balance
"""
MIGRATE = """
    @staticmethod
    def migrate(data, version):
        if version < 2:
            data["balance"] *= 100
        return data
"""
MIGRATE_COMMAND = """
    @staticmethod
    def migrate_command(command, version):
        if version < 2:
            command["amount"] *= 100
        return command
"""
CENTS = EUROS + MIGRATE + MIGRATE_COMMAND


def with_field(source: str, name: str = "note") -> str:
    return source.replace("# fields", f"{name}: str = ''\n    # fields")


class Project:
    """A State in one module, and the data directory of the only member that runs it."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.releases = folder / "_releases"
        self.data = folder / "data"
        self._key = new_key(Durability.DISK)
        self._is_initialized = False

    def edit(self, source: str) -> None:
        (self.folder / "generated_bank.py").write_text(source)

    def load(self) -> Any:
        """Import the State as a new process would."""
        for module in [name for name in sys.modules if name.startswith("generated_bank")]:
            del sys.modules[module]
        invalidate_caches()
        return import_module("generated_bank").Bank

    def forget_copies(self) -> None:
        """Leave the member without the code that it has run, like a plain `Node`."""
        shutil.rmtree(self.data / "_releases")

    def run(self, command: str) -> Result:
        self.load()
        return wraft(*command.replace("DATA_DIR", str(self.data)).split()[1:])

    def release(self, *sources: str) -> None:
        for source in sources:
            self.edit(source)
            self.follow(f"`wraft release {STATE}`")

    def follow(self, advice: str, option: str = "") -> None:
        """Run the `wraft release` that the advice quotes, with this option if it quotes one."""
        quoted = re.findall(r"`([^`]+)`", advice)
        command = next(command for command in quoted if command.startswith("wraft release"))
        if option:
            found = next(command for command in quoted if option in command)
            command = found if found.startswith("wraft") else f"{command} {found}"
        result = self.run(command)
        assert result.code == 0, result

    @asynccontextmanager
    async def packaged(self, *, with_releases: int) -> AsyncIterator[None]:
        """Within this block, only the first releases are deployed."""
        saved = self.releases.rename(self.folder / "saved")
        for number in range(1, with_releases + 1):
            (copy,) = saved.glob(f"r{number}_*")
            shutil.copytree(copy, self.releases / copy.name)
        try:
            yield
        finally:
            shutil.rmtree(self.releases, ignore_errors=True)
            saved.rename(self.releases)

    @asynccontextmanager
    async def running(self) -> AsyncIterator[Node[Any]]:
        state, config = self.load()(), Config(target_size=1)
        async with Member(
            state, self._key, listen="127.0.0.1:0", data_directory=self.data, config=config
        ) as member:
            if not self._is_initialized:
                await member.init(alone=True)
                self._is_initialized = True
            yield member.node

    async def pay(self, amount: int) -> Any:
        """Start the member, and return the balance after its first command."""
        async with self.running() as node:
            return await node.propose(type(node.state).pay(amount))

    async def error(self) -> str:
        with pytest.raises((InvalidState, StateFailed)) as raised:
            await self.pay(0)
        return str(raised.value)


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Project]:
    monkeypatch.setattr(sys, "dont_write_bytecode", True)  # An edit may keep the size and time.
    with builds_in(tmp_path):
        yield Project(tmp_path)


# --- a missing or stale folder --------------------------------------------------------------------


@pytest.mark.parametrize("hooks", [MIGRATE, MIGRATE_COMMAND])
@pytest.mark.parametrize("deployed", [0, 1])
async def test_code_that_converts_does_not_start_without_its_release(
    project: Project, hooks: str, deployed: int
) -> None:
    project.release(EUROS, EUROS + hooks)
    async with project.packaged(with_releases=deployed):
        assert "deploy that folder with it" in await project.error()
    assert await project.pay(1999) == 1999
    project.release(with_field(EUROS + hooks))
    assert await project.pay(0) == 1999


@pytest.mark.parametrize("hook", [MIGRATE, MIGRATE_COMMAND])
@pytest.mark.parametrize("deployed", [0, 1])
async def test_releasing_in_an_incomplete_folder_is_refused(
    project: Project, hook: str, deployed: int
) -> None:
    project.release(EUROS, with_field(EUROS), with_field(EUROS) + hook.replace("< 2", "< 3"))
    async with project.packaged(with_releases=deployed):
        refused = project.run(f"wraft release {STATE}")
    assert refused.code == 1
    assert "from version control" in refused.error


@pytest.mark.parametrize("restores", [False, True])
async def test_code_that_ran_without_its_folder_keeps_its_number(
    project: Project, restores: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Release 2 began to count cents, but only release 3 converts the euros of release 1."""
    monkeypatch.setattr(compatibility, "differing_routes", lambda *_: ())  # Such releases exist.
    project.release(EUROS, with_field(EUROS))
    async with project.packaged(with_releases=0):
        assert await project.pay(1999) == 1999
    project.release(with_field(CENTS).replace("version < 2", "version == 1"))
    if restores:
        project.follow(f"`wraft release {STATE} --from DATA_DIR`")
    assert sorted(path.name[:2] for path in project.releases.glob("r*")) == ["r1", "r2", "r3"]
    assert await project.pay(1) == 2000
    assert await project.pay(1) == 2001


async def test_a_running_cluster_survives_a_deployment_without_the_folder(project: Project) -> None:
    project.release(EUROS)
    await project.pay(19)
    project.release(CENTS)
    for balance in 1901, 1902:  # before and after the switch
        async with project.packaged(with_releases=0):
            assert "_releases folder" in await project.error()
        assert await project.pay(1) == balance


@pytest.mark.parametrize(
    "seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(2, 20))]
)
async def test_no_series_of_incomplete_deployments_converts_money_twice(
    project: Project, seed: int
) -> None:
    rng, source, balance, unit = Random(seed), EUROS, 0, 1
    converting = rng.randint(2, 4)
    for number in range(1, 6):
        source = with_field(source, f"note_{number}")
        if number == converting:
            source += (MIGRATE + MIGRATE_COMMAND).replace("< 2", f"< {number}")
            balance, unit = 100 * balance, 100
        project.release(source)
        if number < 5 and rng.random() < 0.4:
            continue  # Nobody deploys it.
        async with project.packaged(with_releases=rng.randrange(number)):
            try:
                assert await project.pay(unit) == balance + unit
            except InvalidState, StateFailed:
                pass
            else:
                balance += unit
        if number == 5 or rng.random() < 0.5:
            balance += unit
            assert await project.pay(unit) == balance


async def test_bytecode_that_converts_does_not_start_without_its_folder(project: Project) -> None:
    project.release(EUROS, CENTS)
    source = project.folder / "generated_bank.py"
    py_compile.compile(str(source), f"{source}c")
    source.unlink()
    async with project.packaged(with_releases=0):
        with pytest.raises(InvalidState, match="_releases folder is missing"):
            await project.pay(100)


async def test_a_client_without_its_folder_is_rejected(project: Project) -> None:
    project.release(EUROS)
    async with project.running():
        project.release(CENTS)
        async with project.packaged(with_releases=0):
            client = Client(project.load(), data_directory=project.data)
            with pytest.raises(ClientRejected, match="current _releases folder"):
                await client.__aenter__()


async def test_tests_and_drafts_run_unreleased_code(project: Project) -> None:
    project.release(EUROS)
    project.edit(CENTS)
    bank = project.load()
    async with Node(bank()) as draft:
        assert await draft.propose(bank.pay(1)) == 1
    async with LocalCluster(bank, size=1, directory=project.data) as cluster:
        assert await (await cluster.client()).propose(bank.pay(1)) == 1


# --- editing first --------------------------------------------------------------------------------


async def test_the_first_command_after_a_release_runs_the_new_code(project: Project) -> None:
    project.release(EUROS)
    assert await project.pay(2) == 2
    project.edit(EUROS.replace("+= amount", "+= 100 * amount"))
    project.follow(await project.error())
    assert await project.pay(1) == 102


@pytest.mark.parametrize("source", [with_field(EUROS), CENTS], ids=["field", "hooks"])
@pytest.mark.parametrize("remedy", ["--from", "put that code back"])
async def test_an_edit_without_any_release_is_kept(
    project: Project, source: str, remedy: str
) -> None:
    project.edit(EUROS)
    await project.pay(19)
    project.edit(source)
    if remedy != "--from":
        project.forget_copies()
    advice = await project.error()
    assert remedy in advice
    assert len(re.findall("--from|put that code back|deploy|draft", advice)) == 1
    if remedy == "--from":
        project.follow(advice, remedy)
    else:
        project.edit(EUROS)
        project.follow(advice)
        project.release(source)
    assert await project.pay(0) == (1900 if source == CENTS else 19)


@pytest.mark.parametrize(
    "edit, option", [(EUROS.replace("money", "funds"), ""), (with_field(EUROS), "--discard")]
)
async def test_the_old_code_is_recognized_after_only_its_edit_was_released(
    project: Project, edit: str, option: str
) -> None:
    project.edit(EUROS)
    await project.pay(19)
    project.release(edit)
    project.forget_copies()
    assert "put that code back" in await project.error()
    project.edit(EUROS)
    advice = await project.error()
    assert "put that code back" not in advice
    project.follow(advice, option)
    assert await project.pay(1) == 20
    project.release(edit)
    assert await project.pay(1) == 21


async def backup_of(project: Project, amount: int) -> str:
    """Lose the member after a payment and a backup. Return the command that restores it."""
    async with project.running() as node:
        await node.propose(type(node.state).pay(amount))
        saved = BackupFile.create("bank", STATE, await node.admin.backup())
    with (file := project.folder / "backup").open("wb") as stream:
        saved.write(stream)
    shutil.rmtree(project.data)
    return f"wraft restore {file} --state {STATE} --data DATA_DIR --alone"


async def refusal_to_restore(project: Project, command: str) -> str:
    refused = await to_thread.run_sync(project.run, command)
    assert (refused.code, refused.out, project.data.exists()) == (1, "", False)
    return refused.error


@pytest.mark.parametrize("mistake", ["discarded", "unreleased", "outdated"])
async def test_a_backup_is_not_restored_without_its_release(project: Project, mistake: str) -> None:
    edited = EUROS.replace("money", "funds")
    project.release(EUROS)
    if mistake == "outdated":
        project.release(edited)
    restore = await backup_of(project, 19)

    if mistake == "discarded":
        project.edit(edited)
        project.follow(f"`wraft release {STATE} --discard r*`")
        advice = await refusal_to_restore(project, restore)
        assert "put that code back" in advice
        project.edit(EUROS)
        project.follow(advice)
        project.release(edited)
    elif mistake == "unreleased":
        project.edit(edited)
        project.follow(await refusal_to_restore(project, restore))
    else:
        project.edit(EUROS)
        async with project.packaged(with_releases=1):
            assert "update it" in await refusal_to_restore(project, restore)
        project.edit(edited)

    assert "Restored" in (await to_thread.run_sync(project.run, restore)).out
    assert await project.pay(1) == 20


async def test_a_backup_that_is_refused_for_any_reason_leaves_no_directory(
    project: Project,
) -> None:
    project.release(EUROS)
    restore = await backup_of(project, 19)
    assert "not a draft's" in await refusal_to_restore(project, f"{restore} --promote")
    other_app = restore.replace(STATE, "coordination")
    assert 'belongs to the app "Bank"' in await refusal_to_restore(project, other_app)
    (copy,) = project.releases.glob("r1_*/generated_bank.py")
    project.release(with_field(EUROS))
    copy.write_text(copy.read_text().replace("+=", "-="))
    assert "cannot open the backup" in await refusal_to_restore(project, restore)


async def test_a_backup_is_restored_even_if_the_latest_migration_fails_on_it(
    project: Project,
) -> None:
    """The member runs the earlier release until a corrected one takes over."""
    project.release(EUROS)
    restore = await backup_of(project, 19)
    project.release(EUROS + MIGRATE.replace("*= 100", '//= data["balance"] != 19'))
    assert "Restored" in (await to_thread.run_sync(project.run, restore)).out
    project.release(EUROS + MIGRATE.replace("*= 100", "//= 1").replace("< 2", "in (1, 2)"))
    assert await project.pay(1) == 20


async def test_a_migration_cannot_be_the_first_release(project: Project) -> None:
    project.edit(EUROS)
    await project.pay(19)
    project.edit(CENTS)
    refused = project.run(f"wraft release {STATE}")
    assert "there is no earlier release" in refused.error
    project.follow(f"`wraft release {STATE}`: {refused.error}", "--from")
    assert await project.pay(0) == 1900


@pytest.mark.parametrize("hook, value", [(MIGRATE, "data"), (MIGRATE_COMMAND, "command")])
def test_a_step_for_a_later_release_is_refused_even_if_it_depends_on_the_data(
    project: Project, hook: str, value: str
) -> None:
    project.release(EUROS)
    project.edit(EUROS + hook.replace("version < 2", f"'rare' in {value} and version < 3"))
    assert "if a later release than 1 was deployed" in project.run(f"wraft release {STATE}").error


@pytest.mark.parametrize("hook", [MIGRATE, MIGRATE_COMMAND])
def test_a_new_step_must_not_skip_the_latest_release(project: Project, hook: str) -> None:
    project.release(EUROS, with_field(EUROS))
    project.edit(with_field(EUROS) + hook)
    assert "write `version < 3`" in project.run(f"wraft release {STATE}").error
    project.release(with_field(EUROS) + hook.replace("< 2", "< 3"))


def test_a_rollback_must_convert_commands_back_too(project: Project) -> None:
    project.release(EUROS, CENTS)
    data_back, commands_back = (
        hook.replace("< 2", "== 2").replace("*=", "//=") for hook in (MIGRATE, MIGRATE_COMMAND)
    )
    project.edit(EUROS + data_back)
    assert "convert those back" in project.run(f"wraft release {STATE}").error
    project.release(EUROS + data_back + commands_back)


def test_check_fails_until_the_code_is_released_and_writes_nothing(project: Project) -> None:
    for number, source in enumerate([EUROS, CENTS]):
        project.edit(source)
        failed = project.run(f"wraft release {STATE} --check")
        assert (failed.code, len([*project.releases.glob("r*")])) == (1, number)
        project.follow(failed.error)
        assert project.run(f"wraft release {STATE} --check") == (0, "", "")
    assert project.run(f"wraft release {STATE} --check --amend").code == 2


# --- branches and moves ---------------------------------------------------------------------------


@pytest.mark.parametrize("deployed", [with_field(EUROS), CENTS], ids=["euros", "cents"])
async def test_merged_branches_convert_the_data_exactly_once(
    project: Project, deployed: str
) -> None:
    project.release(EUROS)
    await project.pay(3)
    project.release(with_field(EUROS) if deployed == CENTS else CENTS)
    (other,) = project.releases.glob("r2_*")
    on_its_branch = other.rename(project.folder / "branch")
    project.release(deployed)
    await project.pay(0)
    on_its_branch.rename(other)
    project.edit(with_field(CENTS))

    for option in "", "--check":
        refused = project.run(f"wraft release {STATE} {option}")
        assert refused.code == 1
        assert f"`--discard {other.name}`" in refused.error
    result = project.run(f"wraft release {STATE} --discard {other.name}")
    if deployed != CENTS:
        assert "write `version < 3`" in result.error
        project.release(with_field(CENTS).replace("< 2", "< 3"))
    assert project.run(f"wraft release {STATE} --check").code == 0
    assert await project.pay(0) == 300


@pytest.mark.parametrize("has_deployed_cents", [False, True])
async def test_if_both_branches_were_deployed_a_step_can_test_the_data(
    project: Project, has_deployed_cents: bool
) -> None:
    """Only the branch that counts cents has the field `unit`."""
    cents = with_field(EUROS + MIGRATE, "unit").replace("data[", "data['unit'] = 'cent'; data[")
    deployed, other = (cents, with_field(EUROS))[:: 1 if has_deployed_cents else -1]
    project.release(EUROS)
    await project.pay(3)
    project.release(other)
    (copy,) = project.releases.glob("r2_*")
    on_its_branch = copy.rename(project.folder / "branch")
    project.release(deployed)
    await project.pay(0)
    on_its_branch.rename(copy)

    project.edit(with_field(cents))
    assert "test the data instead" in project.run(f"wraft release {STATE}").error
    merged = with_field(cents).replace("unit: str = ''", "unit: str = 'cent'")
    project.release(merged.replace("version < 2", "'unit' not in data"))
    assert await project.pay(0) == 300


def with_steps(*steps: tuple[int, str]) -> str:
    """Return a State whose `migrate` runs `balance OPERATION` for the data before each release."""
    lines = [f"if version < {number}: data['balance'] {operation}" for number, operation in steps]
    return EUROS + "\n        ".join([MIGRATE.partition("\n        if")[0], *lines, "return data"])


@pytest.mark.parametrize("is_longer_deployed", [False, True])
async def test_the_steps_of_both_branches_run_even_if_one_made_two_releases(
    project: Project, is_longer_deployed: bool
) -> None:
    shorter, longer = [(2, "+= 10")], [(2, "+= 200"), (3, "+= 3000")]
    deployed, other = (longer, shorter) if is_longer_deployed else (shorter, longer)
    project.release(EUROS)
    await project.pay(1)
    project.release(*(with_steps(*other[: end + 1]) for end in range(len(other))))
    hidden = [copy.rename(project.folder / copy.name) for copy in project.releases.glob("r[23]_*")]
    project.release(*(with_steps(*deployed[: end + 1]) for end in range(len(deployed))))
    await project.pay(0)
    for copy in hidden:
        copy.rename(project.releases / copy.name)

    project.edit(with_steps(*shorter, *longer))
    options = re.findall(r"`(--discard [^`]+)`", project.run(f"wraft release {STATE}").error)
    (discard,) = [option for option in options if hidden[0].name in option]
    refused = project.run(f"wraft release {STATE} {discard}")
    number = len(deployed) + 2
    assert f"write `version < {number}`" in refused.error
    project.release(with_steps(*deployed, *((number, operation) for _, operation in other)))
    assert await project.pay(0) == 3211


async def test_a_state_that_moves_into_a_package_takes_its_releases_along(project: Project) -> None:
    project.release(EUROS)
    await project.pay(3)
    project.release(CENTS)
    package = project.folder / "generated_bank"
    package.mkdir()
    (project.folder / "generated_bank.py").rename(package / "state.py")
    (package / "__init__.py").write_text("from generated_bank.state import Bank")

    command = "wraft release generated_bank.state:Bank"
    assert project.run(f"{command} --check").code == 1
    advice = project.run(command).error
    await run_process(advice.partition("Move them too: ")[2])
    assert project.run(command).code == 0
    assert await project.pay(1) == 301


# --- a rolling update -----------------------------------------------------------------------------


async def test_a_new_client_catches_its_own_class_of_refusal(project: Project) -> None:
    project.release(EUROS)
    async with project.running():
        project.release(with_field(EUROS))
        bank = project.load()
        overdrawn = sys.modules[bank.__module__].Overdrawn
        async with Client(bank, data_directory=project.data) as client:
            with pytest.raises(overdrawn):
                await client.propose(bank.pay(-1))
            with pytest.raises(overdrawn):
                await client.read(bank.total(1))


# --- an object in two places ----------------------------------------------------------------------

INDEXED = """
from copy import deepcopy
from msgspec import Struct
from wraft.core import Refused, command

class Account(Struct):
    payments: list[int]

class Bank(Struct):
    accounts: list[Account] = []
    by_name: dict[str, Account] = {}
    # fields

    @command
    def pay(self, amount: int) -> list[int]:
        if not self.accounts:
            self.accounts.append(Account([]))
            self.by_name["ann"] = self.accounts[0]
        self.by_name["ann"].payments.append(amount)
        if amount < 0:
            raise Refused("Not enough money.")
        return self.accounts[0].payments
"""
SCALE_BOTH = """
    @staticmethod
    def migrate(data, version):
        if version < 2:
            for account in *data["accounts"], *data["by_name"].values():
                account["payments"] = [100 * amount for amount in account["payments"]]
        return data
"""
SEPARATE = """
    @staticmethod
    def migrate(data, version):
        if version < 2:
            data["by_name"] = deepcopy(data["by_name"])
        return data
"""


@pytest.mark.parametrize("hook, first", [("", 1), (SCALE_BOTH, 100)], ids=["unrelated", "in place"])
async def test_a_release_keeps_an_object_in_two_places_whole(
    project: Project, hook: str, first: int
) -> None:
    project.release(INDEXED)
    await project.pay(1)
    project.release(with_field(INDEXED) + hook)
    async with project.running() as node:
        bank = type(node.state)
        await node.propose(bank.pay(2))
        with pytest.raises(Refused):
            await node.propose(bank.pay(-1))
        assert await node.propose(bank.pay(3)) == [first, 2, 3]
        assert node.state.accounts[0].payments == [first, 2, 3]
        with pytest.raises(StateFailed, match="stored in two places"):
            node.admin.take_snapshot()
    assert await project.pay(4) == [first, 2, 3, 4]


async def test_migrate_can_separate_the_two_places(project: Project) -> None:
    project.release(INDEXED)
    await project.pay(1)
    project.release(INDEXED + SEPARATE)
    async with project.running() as node:
        assert await node.propose(type(node.state).pay(2)) == [1]
        node.admin.take_snapshot()


async def test_a_backup_with_an_object_in_two_places_needs_its_releases_and_is_repaired(
    project: Project,
) -> None:
    project.release(INDEXED)
    await project.pay(1)
    project.release(with_field(INDEXED))
    restore = await backup_of(project, 2)

    (first,) = project.releases.glob("r1_*")
    first.rename(project.folder / "lost")
    assert first.name in await refusal_to_restore(project, restore)
    (project.folder / "lost").rename(first)

    project.release(with_field(INDEXED) + SEPARATE.replace("< 2", "< 3"))
    assert "Restored" in (await to_thread.run_sync(project.run, restore)).out
    async with project.running() as node:
        await eventually(lambda: node.status().state.release == 3)
        assert await node.propose(type(node.state).pay(3)) == [1, 2]
        node.admin.take_snapshot()
