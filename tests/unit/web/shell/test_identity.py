"""A person is the same on all of their devices. Only owners manage the link and the storage."""

from __future__ import annotations

import asyncio
from pathlib import Path
from urllib.parse import quote

import pytest
from msgspec import Struct

from tests.unit.transport.keeper.keepers import TappedKeeper
from tests.unit.web.shell.browser import Add, Browser, CounterApp, Devices
from wraft.core import Context, Refused, TooLarge, command
from wraft.core.memory import MemoryNetwork
from wraft.transport.common import Durability, new_key
from wraft.transport.common.cluster_key import parse_invitation
from wraft.web._shell.model import identity
from wraft.web._shell.model.consent import REQUEST, claim_person
from wraft.web._shell.model.identity import Profile, save_profile
from wraft.web._shell.model.ownership import OWNER_DIGEST, Ownership
from wraft.web._shell.page.urls import find_owner_secret, find_personal_secret
from wraft.web._shell.storage.data_file import encode_file


def listed(browser: Browser) -> list[str]:
    return sorted(
        profile.name
        for profile in browser.session.room.presence.identity.directory.profiles.values()
    )


async def choose_name(browser: Browser, name: str) -> None:
    await browser.click("own-person")
    browser.page.submit(name=name, colour="1")
    await browser.until(lambda: name in listed(browser))


async def add(devices: Devices, *, creates: bool = False, as_owner: bool = False) -> Browser:
    """Open the link in a new browser, with an app that asks who its user is."""
    browser = await devices.add(bootstrap=creates, as_owner=as_owner)
    assert browser.app.member.me
    return browser


async def tap(browser: Browser, name: str) -> None:
    await browser.shows("known-person", name)
    (button,) = (option for option in browser.page.all("known-person") if option.children == [name])
    browser.page.fire(button, "click")
    await asyncio.sleep(0)


async def press(browser: Browser, name: str) -> None:
    """Click a button that ignores a double tap."""
    await browser.until(lambda: browser.page.is_shown(name))
    await browser.until(lambda: not browser.page.all(name)[0].attributes.get("disabled"))
    await browser.click(name)


async def code_of(browser: Browser) -> str:
    await browser.until(lambda: browser.page.is_shown("request-code"))
    return browser.page.text("request-code")


async def ask(browser: Browser, name: str) -> str:
    """Ask to continue as a person, and return the code."""
    await tap(browser, name)
    await press(browser, "confirm-person")
    return await code_of(browser)


async def allow(browser: Browser, code: str) -> None:
    await browser.click("answer-request")
    browser.page.submit(code=code)
    await browser.until(lambda: not browser.page.is_shown("person-request"))


async def becomes(browser: Browser, name: str) -> None:
    await browser.until(lambda: browser.app.member.me.name == name)


async def pick(browser: Browser, name: str, *, allowed_by: Browser | None) -> None:
    """Continue as a person. An owner needs nobody to allow it."""
    await tap(browser, name)
    await press(browser, "confirm-person")
    if allowed_by is not None:
        await allow(allowed_by, await code_of(browser))
    await becomes(browser, name)


async def leave(browser: Browser) -> None:
    await browser.click("own-person", "other-person")
    await press(browser, "confirm-leaving")


async def sender(browser: Browser) -> str:
    """Return `sender` and `is_owner` of a command's context."""
    with pytest.raises(Refused) as refusal:
        await browser.app.member.propose(Add(7000))
    return str(refusal.value)


async def is_asked(browser: Browser) -> bool:
    await browser.app.member.propose(Add(0))
    assert browser.app.member.me
    browser.session.poll()
    browser.page.flush()
    return browser.page.is_shown("own-name")


@pytest.fixture
async def ann(devices: Devices) -> Browser:
    """The creator."""
    ann = await add(devices, creates=True)
    await choose_name(ann, "Ann")
    return ann


@pytest.fixture
async def ben(devices: Devices, ann: Browser) -> Browser:
    """A guest."""
    ben = await add(devices)
    await ben.until(lambda: ben.page.is_shown("known-person"))
    ben.page.submit(name="Ben")
    await ann.until(lambda: listed(ann) == ["Ann", "Ben"])
    return ben


class Petition(Struct):
    total: int = 0

    @command
    def sign(self, context: Context) -> str:
        self.total += 1
        return context.sender

    @command
    def sign_for(self, context: Context, names: list[str]) -> dict[str, str]:
        return dict.fromkeys(names, context.sender)

    @command
    def count(self, context: Context) -> int:
        return self.total


@pytest.mark.parametrize("answers", [True, False])
async def test_a_command_that_uses_its_sender_asks_who_that_is(
    devices: Devices, monkeypatch: pytest.MonkeyPatch, *, answers: bool
) -> None:
    monkeypatch.setattr(CounterApp, "make_state", lambda _: Petition())
    laptop, phone = await devices.add(bootstrap=True), await devices.add()
    await laptop.app.member.do.count()
    assert not laptop.page.is_shown("own-name")
    person = await laptop.app.member.do.sign()  # Nobody is listed, so it need not wait.
    await laptop.until(lambda: laptop.page.is_shown("own-name"))
    laptop.page.submit(name="Ann")
    await phone.until(lambda: listed(phone) == ["Ann"])

    signed, counted = phone.app.member.do.sign(), phone.app.member.do.count()
    await phone.shows("known-person", "Ann")
    await (pick(phone, "Ann", allowed_by=laptop) if answers else phone.click("cancel-person"))
    assert (await signed == person) is answers
    assert await counted == 2
    await phone.app.member.do.sign()
    assert not phone.page.is_shown("own-name")


@pytest.fixture
async def phone(devices: Devices, monkeypatch: pytest.MonkeyPatch) -> Browser:
    """An owner's device without a name, in a petition that lists Ann."""
    monkeypatch.setattr(CounterApp, "make_state", lambda _: Petition())
    laptop, phone = await devices.add(bootstrap=True), await devices.add(as_owner=True)
    await choose_name(laptop, "Ann")
    await phone.until(lambda: listed(phone) == ["Ann"])
    return phone


async def test_a_command_that_waits_for_a_name_keeps_its_arguments(phone: Browser) -> None:
    names = ["Ben"]
    signed = phone.app.member.do.sign_for(names)
    names.clear()
    await pick(phone, "Ann", allowed_by=None)
    assert list(await signed) == ["Ben"]


@pytest.mark.parametrize("names, error", [(["x" * 300_000], TooLarge), ([1], TypeError)])
async def test_a_command_that_cannot_be_queued_raises_instead_of_waiting_for_a_name(
    phone: Browser, names: list[object], error: type[Exception]
) -> None:
    with pytest.raises(error):
        phone.app.member.do.sign_for(names)
    assert not phone.app.member.changes


@pytest.mark.parametrize("closes_page", [True, False])
async def test_a_command_that_waits_for_a_name_is_pending_and_survives_a_reload(
    devices: Devices, phone: Browser, *, closes_page: bool
) -> None:
    room = phone.app.member
    room.do.sign()
    await phone.shows("saving", "Saving…")
    assert (len(room.changes), room.optimistic_state.total, room.state.total) == (1, 1, 0)

    if closes_page:
        phone.runner.on_page_close()
        assert phone.session.node.host.queued
    await devices.reload(phone)
    assert await phone.app.member.do.count() == 1


async def test_a_second_device_sends_as_the_person_whose_name_it_picks(
    devices: Devices, ann: Browser, ben: Browser
) -> None:
    phone = await add(devices)
    await pick(phone, "Ben", allowed_by=ben)
    await devices.reload(phone)
    assert not await is_asked(phone)
    person = ben.app.member.me
    assert phone.app.member.me == person
    assert [await sender(window) for window in (ben, phone)] == [f"{person.id} False"] * 2
    await ann.until(lambda: len(ann.session.room.presence.people.devices) == 2)
    assert ann.app.member.people == (person,)
    await ben.until(lambda: len(ben.session.room.presence.people.devices) == 2)
    assert ben.app.member.people == (ann.app.member.me,)

    received: list[str] = []
    for window in ben, phone:
        window.app.member.observe_messages(lambda sender, _data: received.append(sender))
    await phone.until(lambda: bool(phone.app.member.people))
    ann.app.member.send_message(b"hello", person.id)
    await ann.until(lambda: received == [ann.app.member.me.id] * 2)

    await choose_name(ben, "Benny")
    await phone.until(lambda: phone.app.member.me.name == "Benny")
    await devices.close(ben)
    assert ann.app.member.name_of(person.id) == "Benny"


async def test_typing_a_known_name_asks_whether_it_is_the_same_person(
    devices: Devices, ben: Browser
) -> None:
    phone = await add(devices)
    await phone.shows("known-person", "Ben")
    assert [field.attributes["name"] for field in phone.page.tags("input")] == ["name"]
    phone.page.submit(name="ben ")
    await press(phone, "confirm-person")
    await allow(ben, await code_of(phone))
    await phone.until(lambda: phone.app.member.me.id == ben.app.member.me.id)


async def test_a_double_tap_on_a_name_confirms_nothing(devices: Devices, ben: Browser) -> None:
    mia = await add(devices)
    await tap(mia, "Ben")
    await asyncio.sleep(0.3)
    mia.page.flush()
    assert mia.page.all("confirm-person")[0].attributes["disabled"]
    await mia.click("reject-person")
    assert await is_asked(mia)
    assert not mia.app.member.me.has_name


async def test_a_wrong_pick_is_undone_without_changing_that_person(
    devices: Devices, ann: Browser
) -> None:
    mia = await add(devices)
    before = await sender(mia)
    await pick(mia, "Ann", allowed_by=ann)
    assert await sender(mia) == f"{ann.app.member.me.id} False"
    await mia.click("own-person")
    assert not await is_asked(mia), "there is no field in which to rename Ann"
    await mia.click("other-person")
    await press(mia, "confirm-leaving")
    assert await is_asked(mia)
    mia.page.submit(name="Mia")
    await ann.until(lambda: listed(ann) == ["Ann", "Mia"])
    assert await sender(mia) == before


async def test_a_device_that_returns_to_its_earlier_person_can_rename_them(
    ann: Browser, ben: Browser
) -> None:
    await leave(ben)
    await pick(ben, "Ben", allowed_by=ann)
    await choose_name(ben, "Benny")
    await ann.until(lambda: listed(ann) == ["Ann", "Benny"])


async def test_a_person_with_a_name_cannot_take_that_of_another(ann: Browser, ben: Browser) -> None:
    before = ben.app.member.me
    await ben.click("own-person")
    ben.page.submit(name="Ann", colour="1")
    await press(ben, "confirm-person")
    await allow(ann, await code_of(ben))
    await becomes(ben, "Ann")
    await leave(ben)
    await ben.page.finish()
    assert (ben.app.member.me, listed(ben)) == (before, ["Ann", "Ben"])


async def test_owner_rights_stay_on_the_device_that_opened_the_owner_link(
    devices: Devices, ben: Browser
) -> None:
    laptop = await add(devices, as_owner=True)
    await pick(laptop, "Ben", allowed_by=None)
    person = ben.app.member.me.id
    assert [await sender(laptop), await sender(ben)] == [f"{person} True", f"{person} False"]
    assert devices.owner_secret not in str([ben.area.items, ben.session.node.admin.metadata])


@pytest.mark.parametrize("secret", ["", "0" * 24])
async def test_a_wrong_owner_link_neither_grants_nor_revokes_anything(
    devices: Devices, ann: Browser, ben: Browser, secret: str
) -> None:
    for window in ann, ben:
        Ownership(window.store).claim(secret)
        await devices.reload(window)
    await ben.shows("owner-notice", "you are a guest")
    assert "guest" not in ann.page.text("owner-notice")
    assert [(await sender(window)).split()[1] for window in (ann, ben)] == ["True", "False"]


async def test_an_app_that_uses_owners_shows_the_creator_the_owner_link_once(
    devices: Devices, ann: Browser
) -> None:
    await sender(ann)
    assert not ann.session.screen().banners
    assert ann.app.member.is_owner
    await ann.click("keep-owner-link")
    link = ann.page.all("owner-link")[0].attributes["value"]
    assert parse_invitation(str(link)) == devices.key
    assert find_owner_secret(quote(f"({link}).")) == devices.owner_secret
    await devices.reload(ann)
    assert ann.app.member.is_owner
    assert not ann.session.screen().banners


async def test_a_pending_change_keeps_its_sender(
    devices: Devices, ann: Browser, ben: Browser
) -> None:
    phone = await add(devices)
    await phone.until(lambda: phone.page.is_shown("known-person"))
    before = phone.app.member.me.id
    code = await ask(phone, "Ben")
    await devices.close(phone)
    await allow(ben, code)
    await devices.close(ann)  # the only voter
    await devices.reload(phone)
    phone.app.member.propose(Add(7000))
    await devices.reload(phone)
    await devices.reload(ann)
    await becomes(phone, "Ben")
    await phone.shows("message", f"{before} False")


async def test_nobody_is_asked_without_a_reason(devices: Devices) -> None:
    ann, early = await add(devices, creates=True), await add(devices)
    assert not await is_asked(early), "nobody is known"
    assert list(ann.session.node.admin.metadata) == [OWNER_DIGEST]
    assert ann.app.member.name_of(early.app.member.me.id) == early.app.member.me.name
    await choose_name(ann, "Ann")
    assert not await is_asked(early), "it was here first"

    guest = await devices.add()
    await guest.app.member.propose(Add(0))
    guest.session.poll()
    guest.page.flush()
    assert not guest.page.is_shown("own-name"), "the app does not care who it is"
    assert await is_asked(guest)
    await guest.click("cancel-person")
    await devices.reload(guest)
    assert not await is_asked(guest), "it has declined"


@pytest.mark.parametrize("name, names", [("Ann", ["Ann"]), ("Cem", ["Ann", "Cem"])])
async def test_a_name_from_another_list_is_used_unless_somebody_has_it(
    devices: Devices, ann: Browser, name: str, names: list[str]
) -> None:
    other = Browser()
    save_profile(other.area, Profile(name, 0, chosen=True, id="person:other"))
    await devices.open(other, devices.key)
    await other.until(lambda: other.page.screen == "running")
    assert await is_asked(other) == (name == "Ann")
    await other.page.finish()
    assert listed(other) == names


async def test_a_pick_in_one_list_changes_no_other(devices: Devices, ann: Browser) -> None:
    other, own_key = Browser(), new_key(Durability.DISK)
    other.key = own_key
    await devices.reload(other, bootstrap=True)
    before = await sender(other)
    await devices.open(other, devices.key)
    await other.until(lambda: other.page.screen == "running")
    assert await is_asked(other)
    await pick(other, "Ann", allowed_by=ann)
    await devices.open(other, own_key)
    assert await sender(other) == before
    assert not other.app.member.me.has_name
    other.key, other.network = new_key(Durability.DISK), MemoryNetwork()
    await devices.reload(other, bootstrap=True)
    assert await sender(other) == before


async def test_a_new_link_keeps_the_people_and_revokes_the_other_owners(devices: Devices) -> None:
    ann = await add(devices, creates=True)
    ben = await add(devices)
    await choose_name(ben, "Ben")
    unnamed = await devices.add(as_owner=True)  # Its app never asks who it is.
    before = [await sender(window) for window in (ann, unnamed, ben)]
    assert [text.split()[1] for text in before] == ["True", "True", "False"]
    secret = ann.session.room.ownership.secret
    await ann.click("invite", "new-link", "make-link")
    await devices.restarts(ann)
    devices.key, devices.network = ann.key, ann.network
    phone = await add(devices)
    await pick(phone, "Ben", allowed_by=ann)
    for window in unnamed, ben:
        await devices.open(window, ann.key)
        await window.until(lambda device=window: device.page.screen == "running")  # type: ignore[misc]
    assert not await is_asked(ben)
    after = [before[0], before[1].replace("True", "False"), before[2], before[2]]
    assert [await sender(window) for window in (ann, unnamed, ben, phone)] == after
    assert ann.session.room.ownership.secret != secret


def requests_in(browser: Browser) -> list[str]:
    return [name for name in browser.session.node.admin.metadata if name.startswith(REQUEST)]


async def personal_secret(browser: Browser) -> str:
    await browser.click("own-person", "show-personal-link")
    link = str(browser.page.all("personal-link")[0].attributes["value"])
    await browser.click("cancel-person")
    assert parse_invitation(link) == browser.key
    secret = find_personal_secret(quote(f"({link})."))
    assert secret
    return secret


async def open_personal_link(devices: Devices, browser: Browser, secret: str) -> None:
    await devices.close(browser)
    claim_person(browser.store, secret)
    await devices.reload(browser)


async def test_a_guest_stays_themselves_until_the_person_or_an_owner_types_their_code(
    devices: Devices, ann: Browser, ben: Browser
) -> None:
    mia = await add(devices)
    before = await sender(mia)
    code = await ask(mia, "Ann")
    await ann.click("answer-request")
    ann.page.submit(code=f"{(int(code) + 1) % 10_000:04}")
    await ann.shows("wrong-code", "not the code")
    await devices.reload(mia)
    await mia.click("show-request")
    assert (await code_of(mia), await sender(mia)) == (code, before)
    await ben.until(lambda: bool(requests_in(ben)))
    assert not any(window.page.is_shown("person-request") for window in (ben, mia))

    ann.page.submit(code=code)
    await becomes(mia, "Ann")
    await ann.until(lambda: not requests_in(ann))


async def test_a_declined_request_is_reported_and_not_repeated(
    devices: Devices, ann: Browser, ben: Browser
) -> None:
    mia = await add(devices)
    await ask(mia, "Ben")
    await devices.close(mia)
    await ben.click("answer-request", "decline-request")
    await ann.until(lambda: not requests_in(ann))
    await devices.reload(mia)
    await mia.shows("own-request", "declined")
    assert not (await sender(mia)).startswith(ben.app.member.me.id)
    await mia.click("dismiss-request")
    assert not requests_in(ann)


async def test_a_later_request_replaces_an_open_one_but_cannot_use_its_answer(
    devices: Devices, ann: Browser, ben: Browser, monkeypatch: pytest.MonkeyPatch
) -> None:
    phone, mia = await add(devices), await add(devices)
    monkeypatch.setattr("secrets.randbelow", lambda _: 1)
    code = await ask(phone, "Ben")
    await ben.click("answer-request")
    monkeypatch.setattr("secrets.randbelow", lambda _: 2)
    await ask(mia, "Ben")
    await phone.shows("own-request", "replaced")
    await ben.until(lambda: not ben.page.is_shown("typed-code"))
    await ben.click("answer-request")
    ben.page.submit(code=code)
    await ben.shows("wrong-code", "not the code")
    assert len(requests_in(ann)) == 1
    await press(mia, "withdraw-request")
    await ann.until(lambda: not requests_in(ann))


async def test_the_next_user_of_a_shared_device_needs_consent_to_be_the_last_one(
    ann: Browser, ben: Browser
) -> None:
    person = ben.app.member.me.id
    await leave(ben)
    await ask(ben, "Ben")
    await ann.shows("person-request", "Ben")
    assert not (await sender(ben)).startswith(person)


async def test_the_only_owner_returns_with_the_owner_link(devices: Devices, ann: Browser) -> None:
    laptop = await add(devices)
    await ask(laptop, "Ann")
    Ownership(laptop.store).claim(devices.owner_secret)
    await devices.reload(laptop)
    await becomes(laptop, "Ann")
    assert await sender(laptop) == await sender(ann)


async def test_a_personal_link_needs_nobodys_answer_and_is_stored_nowhere(
    devices: Devices, ann: Browser
) -> None:
    secret = await personal_secret(ann)
    phone = await add(devices)
    await open_personal_link(devices, phone, secret)
    await press(phone, "confirm-person")
    await becomes(phone, "Ann")
    assert await sender(phone) == f"{ann.app.member.me.id} False"
    file = encode_file("counter", phone.session.room.salvage())
    assert secret not in str([file, phone.area.items, ann.session.node.admin.metadata])


async def test_a_rejected_personal_link_is_forgotten(
    devices: Devices, ann: Browser, ben: Browser
) -> None:
    await open_personal_link(devices, ben, await personal_secret(ann))
    await ben.click("reject-person")
    ben.page.submit(name="Ann", colour="1")
    await press(ben, "confirm-person")
    await code_of(ben)
    assert ben.app.member.me.name == "Ben"


async def test_a_replaced_link_grants_nobody_anything(devices: Devices, ann: Browser) -> None:
    secret = await personal_secret(ann)
    former_owner, guest = await add(devices, as_owner=True), await add(devices)
    await ann.click("invite", "new-link", "make-link")
    await devices.restarts(ann)
    await former_owner.until(lambda: former_owner.session.node.status().closed)
    await tap(former_owner, "Ann")
    await press(former_owner, "confirm-person")
    await devices.open(former_owner, ann.key)
    await former_owner.shows("own-request", "until you are confirmed")

    await devices.open(guest, ann.key)
    await open_personal_link(devices, guest, secret)
    await guest.shows("wrong-personal-link", "personal link")
    for window in former_owner, guest:
        assert not (await sender(window)).startswith(ann.app.member.me.id)


@pytest.mark.parametrize("name", ["A\u200dnn", "Ann\ufe0f", "\uff21nn", "An n"])
async def test_a_name_that_reads_the_same_is_taken(ben: Browser, name: str) -> None:
    await ben.click("own-person")
    ben.page.submit(name=name, colour="1")
    await ben.shows("confirm-person", "I am Ann")


async def test_a_name_chosen_before_the_people_were_known_is_not_taken_from_its_holder(
    ann: Browser, ben: Browser
) -> None:
    ben.session.room.presence.identity.rename("Ann", 1)
    ben.session.poll()
    await ben.page.finish()
    assert (ben.app.member.me.name, listed(ann)) == ("Ben", ["Ann", "Ben"])


async def test_damaged_entries_are_ignored_and_their_number_is_limited(
    devices: Devices, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(identity, "MAX_LISTED", 2)
    await add(devices, creates=True)
    ann = await add(devices)
    entries = {"person:a": b"[", "person:b": '["\u202e",99]'.encode()}
    await ann.session.node.admin.set_metadata(entries)
    await ann.click("own-person")
    ann.page.submit(name="Ann", colour="1")
    await ann.page.finish()
    assert (listed(ann), ann.app.member.me.name) == (["?"], "Ann")


@pytest.mark.real_clock
async def test_a_keeper_passes_on_names_without_learning_them_and_guests_cannot_dismiss_it(
    devices: Devices, tmp_path: Path
) -> None:
    keeper = TappedKeeper(tmp_path)
    await keeper.start()
    try:
        devices.use_keeper(keeper.url)
        ann = await add(devices, creates=True)
        await choose_name(ann, "Annabella")
        ann.session.node.admin.take_snapshot()
        assert ann.session.handover is not None
        await ann.session.handover.keep()
        await choose_name(ann, "Annabella Two")
        person = ann.app.member.me.id
        await devices.close(ann)

        guest = await add(devices)
        await guest.shows("known-person", "Annabella Two")
        await guest.click("cancel-person", "invite")
        controls = "change-kind", "new-link"
        assert guest.page.is_shown("invite-link")
        assert not any(map(guest.page.is_shown, controls))
        await guest.click("close-invite", "own-person")
        code = await ask(guest, "Annabella Two")
        await devices.close(guest)
        await devices.reload(ann)
        await allow(ann, code)
        await devices.close(ann)
        await devices.reload(guest)
        await guest.until(lambda: guest.page.screen == "running")
        await becomes(guest, "Annabella Two")
        await guest.click("invite")
        assert not any(map(guest.page.is_shown, controls))
        Ownership(guest.store).claim(devices.owner_secret)
        await devices.reload(guest)
        await guest.click("invite")
        await guest.until(lambda: all(map(guest.page.is_shown, controls)))
        await devices.close(guest)
        traffic = b"".join(keeper.traffic)
        assert b"Annabella" not in traffic
        assert person.encode() not in traffic
    finally:
        await keeper.stop()
