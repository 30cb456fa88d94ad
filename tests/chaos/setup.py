"""Creates the members of a run, with the servers that they need."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from playwright.async_api import async_playwright

from tests.chaos.cluster import Cluster
from tests.chaos.members.chromium import Chromium
from tests.chaos.members.firefox import Firefox
from tests.chaos.members.headless import Headless
from tests.chaos.members.member import Invitation, Member
from tests.chaos.plan import MemberKind, Setting
from tools.harness.introducer import IntroducerProcess
from tools.harness.site import member_hosts, serve_folder
from wraft.core import STABLE
from wraft.web._shell.page.settings import site_json

LETTERS = "abcdefgh"


@asynccontextmanager
async def make_cluster(setting: Setting, site: Path, display: str | None) -> AsyncIterator[Cluster]:
    """Create a cluster that is not started yet. All its processes end after the block.

    :param display: the X display of Chromium windows; None starts Chromium headless
    """
    # Six and more are mostly learners: they replace voters, and are replaced.
    voters = 5 if len(setting.members) == 5 else 3
    # Among windows a process acts as one. Otherwise it would vote alone, and could never fail.
    priority = STABLE if set(setting.members) == {MemberKind.HEADLESS} else 1
    async with AsyncExitStack() as stack:
        folder = Path(stack.enter_context(TemporaryDirectory(prefix="wraft-chaos-")))
        playwright = await stack.enter_async_context(async_playwright())
        introducer = IntroducerProcess()
        stack.callback(introducer.kill)
        introducer.start()
        invitation = Invitation(setting.durability, introducer.url)
        origins = stack.enter_context(
            serve(site, introducer.page_url, len(setting.members), voters)
        )

        def make_member(number: int, kind: MemberKind) -> Member:
            name = f"{LETTERS[number]} ({kind})"
            data = folder / LETTERS[number]
            origin = origins[number]
            match kind:
                case MemberKind.HEADLESS:
                    return Headless(
                        name, invitation, data, target_size=voters, voter_priority=priority
                    )
                case MemberKind.FIREFOX:
                    return Firefox(name, invitation, origin, data, playwright=playwright)
                case MemberKind.CHROMIUM:
                    return Chromium(
                        name, invitation, origin, data, playwright=playwright, display=display
                    )

        members = [make_member(number, kind) for number, kind in enumerate(setting.members)]
        cluster = Cluster(members, invitation, introducer, voters=voters)
        stack.push_async_callback(cluster.kill)
        yield cluster


@contextmanager
def serve(site: Path, introducer: str, windows: int, voters: int) -> Iterator[list[str]]:
    """Serve a built site during the block; yield one origin for each window.

    :param introducer: its address for `site.json`
    """
    files: dict[str, bytes] = {}
    with serve_folder(site, files) as port:
        hosts = member_hosts(port, windows)
        files["/site.json"] = site_json(introducer, hosts, voters).encode()
        yield [f"http://{host}" for host in hosts]
