"""Owners who meet and make a new invite link, and a device that misses it."""

from __future__ import annotations

from functools import partial

from tests.unit.web.shell.browser import Add, Browser, Devices, has_total


async def meet(devices: Devices, count: int, *, target_size: int = 1) -> list[Browser]:
    """Return devices of owners that know each other, with the total 7."""

    def is_settled(one: Browser) -> bool:
        status, others = one.app.member.status, one.app.member.people
        return status.configuration.settled and (len(status.voters), len(others)) == (
            target_size,
            count - 1,
        )

    add = partial(devices.add, target_size=target_size, as_owner=True)
    made = [await add(bootstrap=not n) for n in range(count)]
    await made[0].app.member.propose(Add(7))
    for window in made:
        await has_total(window, 7)
        await window.until(partial(is_settled, window))
    return made


def make_link(founder: Browser) -> None:
    founder.page.click("invite", "new-link", "make-link")


async def miss_the_new_link(devices: Devices) -> tuple[Browser, str]:
    """Return a device that has the total 7 under the old link, and the key of the new one."""
    ann, bob = await meet(devices, 2)
    await devices.close(bob)
    await ann.app.member.propose(Add(-7))
    make_link(ann)
    await devices.restarts(ann)
    return bob, ann.key
