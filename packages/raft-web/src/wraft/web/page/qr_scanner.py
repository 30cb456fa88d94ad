"""Reads QR codes with the camera. Needs Pyodide."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from pyodide.code import run_js
from pyodide.ffi import JsException

from wraft.web.page.messages import error_text

if TYPE_CHECKING:
    from wraft.web.dom import JsElement

_IMPORT = "path => import(new URL(path, document.baseURI))"


class QrScanner:
    """Shows the camera's picture in a `video`. Its `data-module` is the URL of `scan_code.mjs`."""

    def __init__(self) -> None:
        self._module: Any = None
        self._failures = 0
        """How often the module could not be loaded."""

    async def scan(self, video: JsElement) -> str:
        """Wait for a code and return its text; "" if `stop` is called before.

        :raises OSError: there is no camera, or the page may not use it.
        """
        try:
            if self._module is None:
                self._module = await self._load(str(video.dataset.module))
            return str(await self._module.scan(video))
        except JsException as error:
            raise OSError(error_text(error)) from error

    async def _load(self, path: str) -> Any:
        # Firefox remembers for a URL that it failed. With another fragment it is another URL.
        try:
            return await run_js(_IMPORT)(f"{path}#{self._failures}")
        except JsException:
            self._failures += 1
            raise

    def stop(self, video: JsElement) -> None:
        """Switch the camera off."""
        if self._module is not None:
            self._module.stop(video)
