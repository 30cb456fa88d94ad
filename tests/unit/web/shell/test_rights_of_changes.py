"""A change has the rights that its device has in the cluster to which it is sent."""

import pytest

from tests.unit.web.shell.browser import Add, Browser, Devices
from tests.unit.web.shell.new_link import make_link, meet
from wraft.web._shell.model.ownership import Ownership

TELL_RIGHTS = Add(7000)


async def was_sent_as_owner(browser: Browser) -> bool:
    def refusals() -> list[str]:
        return [text for text in browser.messages if "person:" in text]

    await browser.until(lambda: bool(refusals()))
    return "True" in refusals()[0]


@pytest.mark.parametrize("has_owner_link", [False, True])
async def test_a_former_owner_has_rights_only_with_the_new_owner_link(
    devices: Devices, *, has_owner_link: bool
) -> None:
    ann, bob = await meet(devices, 2)
    make_link(ann)
    await bob.shows("old-link", "Ask for it.")
    await devices.restarts(ann)
    bob.app.member.propose(TELL_RIGHTS)
    if has_owner_link:
        Ownership(bob.store.with_key(ann.key)).claim(ann.session.room.ownership.secret)
    await devices.open(bob, ann.key)
    await bob.click("add-left-behind")
    await devices.restarts(bob)
    assert await was_sent_as_owner(bob) == has_owner_link


async def test_the_initiator_of_a_new_link_keeps_the_rights(devices: Devices) -> None:
    (ann,) = await meet(devices, 1)
    make_link(ann)
    await ann.until(lambda: ann.app.member.status.closed)
    ann.app.member.propose(TELL_RIGHTS)
    await devices.restarts(ann)
    assert await was_sent_as_owner(ann)


async def test_a_change_gains_the_rights_of_an_owner_link_that_is_opened_while_it_waits(
    devices: Devices,
) -> None:
    ann = await devices.add(bootstrap=True)
    bob = await devices.add()
    await devices.close(ann)
    bob.app.member.propose(TELL_RIGHTS)
    await devices.close(bob)
    Ownership(bob.store).claim(devices.owner_secret)
    for window in bob, ann:
        await devices.reload(window)
    assert await was_sent_as_owner(bob)
