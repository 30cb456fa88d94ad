"""Finds and removes the databases of this package in a browser."""

import asyncio
from typing import Any

from wraft.core import StorageError
from wraft.storage.indexeddb._browser import Browser, storage_error
from wraft.storage.indexeddb._journal import (
    JOURNAL,
    PURPOSES,
    DatabaseName,
    app_prefix,
    cluster_prefix,
    only_member,
    parse_name,
)


async def find_member(
    browser: Browser, app: str, cluster_name: str, purpose: str = JOURNAL
) -> str | None:
    """Return the id of the member that this browser stores for a cluster, or None.

    :raises JournalDamaged: there are several
    :raises StorageError: the browser does not list its databases
    :raises InvalidConfig: as `journal_name`
    """
    names = await _databases(browser, cluster_prefix(app, cluster_name))
    return only_member(app, sorted(name.member for name in names if name.purpose == purpose))


async def clusters(browser: Browser, app: str) -> set[str]:
    """Return the names of the app's clusters that have a database.

    :raises StorageError: the browser does not list its databases
    """
    return {name.cluster_name for name in await _databases(browser, app_prefix(app))}


async def clear(browser: Browser, app: str, cluster_name: str, *purposes: str) -> None:
    """Remove the databases of a cluster that have these purposes, by default all.

    A member that is still using one of them is notified and stops.

    :raises StorageError: the browser refuses it, or another tab does not close a database. That one
        is removed when the tab closes
    """
    for name in await _databases(browser, cluster_prefix(app, cluster_name)):
        if name.purpose in (purposes or PURPOSES):
            await _remove(browser, str(name))


async def _databases(browser: Browser, prefix: str) -> list[DatabaseName]:
    try:
        found = await browser.indexed_db.databases()
    except AttributeError as error:
        raise StorageError(
            "This browser does not list the databases of a site, so a member cannot be found "
            "again. Update the browser, or use another one."
        ) from error
    except Exception as error:  # JsException exists only inside Pyodide
        raise storage_error(error) from error
    names = [
        parse_name(str(database.name))
        for database in found
        if str(database.name).startswith(prefix)
    ]
    return [name for name in names if name is not None]


async def _remove(browser: Browser, name: str) -> None:
    removed: asyncio.Future[None] = asyncio.get_running_loop().create_future()
    ended: list[bool] = []

    def succeeded(_event: Any) -> None:
        ended.append(True)
        if not removed.done():
            removed.set_result(None)

    def failed(event: Any) -> None:
        ended.append(True)
        if not removed.done():
            removed.set_exception(storage_error(event.target.error))

    def blocked(_event: Any) -> None:
        if not removed.done():
            removed.set_exception(
                StorageError(
                    f"Another tab of this browser does not close the database {name}. The database "
                    "is removed when you close that tab."
                )
            )

    request = browser.indexed_db.deleteDatabase(name)
    proxies = [browser.proxy(handler) for handler in (succeeded, failed, blocked)]
    request.onsuccess, request.onerror, request.onblocked = proxies
    try:
        await removed
    finally:
        # A request that is blocked or cancelled still needs the proxies for its last event.
        if ended:
            for proxy in proxies:
                proxy.destroy()
