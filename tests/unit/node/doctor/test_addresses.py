"""What `wraft doctor` says about addresses and clocks."""

import pytest

from wraft.node._doctor.environment import (
    check_addresses,
    check_clocks,
)
from wraft.transport.common import AddressReport

pytestmark = pytest.mark.real_clock


def test_a_member_is_reached_if_one_of_its_addresses_works() -> None:
    reports = [
        AddressReport(address="127.0.0.1:1", owner="a", member="a"),
        AddressReport(address="127.0.0.2:1", owner="a", error="no answer"),
        AddressReport(address="127.0.0.3:1", member="b"),
    ]
    findings = list(check_addresses(reports, own="b"))
    assert [finding.text for finding in findings] == [
        "a answers at 127.0.0.1:1.",
        "b (this member) answers at 127.0.0.3:1.",
    ]
    assert not any(finding.is_problem for finding in findings)


def test_a_server_that_is_down_is_named_once() -> None:
    reports = [
        AddressReport(address="localhost:1", error="Connection refused"),
        AddressReport(address="127.0.0.1:1", owner="a", error="Connection refused"),
    ]
    (finding,) = check_addresses(reports)
    assert finding.text == "a at 127.0.0.1:1: Connection refused."


def test_an_address_of_another_member_is_a_problem() -> None:
    wrong, _ = check_addresses([AddressReport(address="127.0.0.1:1", owner="a", member="b")])
    assert wrong.text == "b answers at 127.0.0.1:1, the address of a."
    assert "--advertise" in wrong.advice


def test_a_member_with_a_new_disk_may_have_the_address_of_its_predecessor() -> None:
    report = AddressReport(address="127.0.0.1:1", owner="db-00000000", member="db-11111111")
    assert not any(finding.is_problem for finding in check_addresses([report]))


@pytest.mark.parametrize("ahead, text", [(90.0, "90 seconds ahead"), (-90.0, "90 seconds behind")])
def test_a_wrong_clock_is_a_problem(ahead: float, text: str) -> None:
    good = AddressReport(address="127.0.0.1:1", member="a", clock_ahead=0.2)
    wrong = AddressReport(address="127.0.0.1:2", member="b", clock_ahead=ahead)
    assert not check_clocks([good]).is_problem
    assert f"The clock of b is {text}" in check_clocks([good, wrong]).text
