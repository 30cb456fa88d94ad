"""The `World` in virtual time. Import it only after `processes.install`."""

import asyncio
import importlib
import logging
import tomllib
from pathlib import Path
from typing import Any

from tests.product.plans import APPS, Plan
from tests.product.virtual import browser
from tests.product.virtual.network import VirtualServer
from tests.product.virtual.processes import CURRENT, RANDOM
from tools.harness.repository import ROOT
from wraft.core import RaftError

browser.install()
_SETTINGS: dict[str, dict[str, Any]] = {
    app: tomllib.loads((ROOT / "apps" / app / "pyproject.toml").read_text())["tool"]["wraft"]
    for app in APPS
}
for _module in "segno", *(f"{app}.page" for app in APPS):  # once, instead of in each plan
    importlib.import_module(_module)


class _Console(logging.Handler):
    """Collects the exceptions that nothing was written to expect."""

    def emit(self, record: logging.LogRecord) -> None:
        if record.exc_info and not isinstance(record.exc_info[1], RaftError):
            CURRENT.get().machine.errors.append(self.format(record))


class VirtualWorld:
    def __init__(self, plan: Plan, keeper: Path) -> None:
        RANDOM.seed(plan.seed)
        logging.basicConfig(handlers=[_Console()], force=True)
        self.errors = CURRENT.get().machine.errors
        self.server = VirtualServer(keeper)
        site = {"keepers": ["/keeper/v1"], "durability": plan.durability}
        self._settings = _SETTINGS[plan.app] | site

    def new_device(self) -> browser.VirtualDevice:
        device = browser.VirtualDevice(self._settings)
        device.errors = self.errors
        return device

    async def wait(self, seconds: float) -> None:
        await asyncio.sleep(seconds)
