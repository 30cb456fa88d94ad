import pytest

from bench.plan import InvalidPlan, parse_plan


@pytest.mark.parametrize(
    "text,message",
    [
        ('{"outstanding": 0}', "outstanding must be 1 to 4,096, not 0"),
        ('{"outstanding": 4097}', "outstanding must be 1 to 4,096, not 4,097"),
        ('{"rate": 0}', "rate must be 0.1 to 1,000,000, not 0"),
        ('{"payload": 41}', "payload must be 42 to 16,384, not 41"),
        ('{"seconds": 0}', "seconds must be 0.1 to 86,400, not 0"),
        ('{"warm_up": -1}', "warm_up must be 0 to 3,600, not -1"),
        ('{"reads": 1.5}', "reads must be 0 to 1, not 1.5"),
        ('{"timeout": 0}', "timeout must be 0.1 to 600, not 0"),
        ('{"iterations": -1}', "iterations must be 0 to 1,000,000,000, not -1"),
        ('{"iterations": 5, "loop": "open"}', "iterations must be 0 in the open loop, not 5"),
        ('{"loop": "round"}', "Invalid enum value 'round'"),
        ('{"duration": 5}', "unknown field `duration`"),
        ('{"outstanding": "many"}', "Expected `int`, got `str`"),
        ("[]", "Expected `object`"),
        ("{", "truncated"),
    ],
)
def test_an_invalid_plan_names_the_setting_its_value_and_what_is_allowed(
    text: str, message: str
) -> None:
    with pytest.raises(InvalidPlan) as caught:
        parse_plan(text)
    assert message in str(caught.value)
