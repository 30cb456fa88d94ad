"""The `World` in virtual time. Import it only after `processes.install`."""

import asyncio
import importlib
import logging
import tomllib
from contextlib import suppress
from pathlib import Path
from typing import Any

from tests.product import pseudo_language
from tests.product.bot import Bot
from tests.product.plans import APPS, Plan
from tests.product.versions import FIRST, Version, versions_of
from tests.product.virtual import browser
from tests.product.virtual.network import (
    VirtualKeeperTransport,
    VirtualPlatform,
    VirtualServer,
    VirtualTransport,
)
from tests.product.virtual.processes import CURRENT, RANDOM
from tools.harness.repository import ROOT
from wraft.core import RaftError, Viewer
from wraft.transport.common import CombinedTransport, ViewKey
from wraft.transport.keeper import follow
from wraft.web._i18n.language import use
from wraft.web._tools.builder.project import read_app

browser.install()
_SETTINGS: dict[str, dict[str, Any]] = {
    app: tomllib.loads((ROOT / "apps" / app / "pyproject.toml").read_text())["tool"]["wraft"]
    for app in APPS
}
_LANGUAGES = {app: pseudo_language.language_of(read_app(ROOT / "apps" / app)) for app in APPS}
# Import all this once, instead of in each plan.
importlib.import_module("anyio._backends._asyncio")
importlib.import_module("segno")
for _app in APPS:
    for _version in versions_of(_app):
        _version.make_state()


class _Console(logging.Handler):
    """Collects the exceptions that nothing was written to expect."""

    def emit(self, record: logging.LogRecord) -> None:
        if record.exc_info and not isinstance(record.exc_info[1], RaftError):
            CURRENT.get().machine.errors.append(self.format(record))


class VirtualWorld:
    def __init__(self, plan: Plan, keeper: Path) -> None:
        RANDOM.seed(plan.seed)
        use(_LANGUAGES[plan.app])
        logging.basicConfig(handlers=[_Console()], force=True)
        self.errors = CURRENT.get().machine.errors
        self.server = VirtualServer(keeper)
        site = {"keepers": ["/keeper/v1"], "durability": plan.durability}
        self._settings = _SETTINGS[plan.app] | site
        self._settings["title"] = pseudo_language.encode(self._settings["title"])
        self._deployed = versions_of(plan.app)[FIRST]
        self._bots: list[tuple[browser.AppProcess, asyncio.Task[None]]] = []

    def new_device(self) -> browser.VirtualDevice:
        device = browser.VirtualDevice(self._settings, lambda: self._deployed)
        device.errors = self.errors
        return device

    async def wait(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    def set_lying(self, *, lying: bool) -> None:
        self.server.liar.is_lying = lying

    def deploy(self, version: Version) -> None:
        self._deployed = version

    def start_bot(self, bot: Bot) -> None:
        transport = CombinedTransport(
            VirtualTransport("wss://example.org/v1", bot.key),
            VirtualKeeperTransport(bot.key, "wss://example.org/keeper/v1"),
        )
        process = browser.AppProcess(CURRENT.get().machine, bot.version)
        task = process.call(asyncio.create_task, bot.run(transport=transport))
        self._bots.append((process, task))

    async def follow(self, viewer: Viewer[Any], key: ViewKey) -> None:
        await follow(viewer, key, ["wss://example.org/keeper/v1"], VirtualPlatform())

    async def stop_bot(self, *, kill: bool = False) -> None:
        while self._bots:
            process, task = self._bots.pop()
            if task.done() or not kill:
                task.cancel()
                with suppress(asyncio.CancelledError):
                    await task
            process.kill(crash=kill)
