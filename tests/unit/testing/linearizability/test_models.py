import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.chaos.history import as_command
from tests.keyvalue import KeyValue
from wraft.core import Context
from wraft.core._commands.dispatch import apply_function
from wraft.testing.linearizability import (
    CompareAndSet,
    Delete,
    Get,
    KeyValueModel,
    Operation,
    Put,
    Result,
    check,
)
from wraft.testing.linearizability._models import CounterModel, Model

commands = st.one_of(
    st.builds(Put, st.just("x"), st.sampled_from("12")),
    st.builds(Delete, st.just("x")),
    st.builds(CompareAndSet, st.just("x"), st.none() | st.sampled_from("12"), st.just("3")),
)


@pytest.mark.slow
@given(st.lists(commands))
def test_the_models_of_keyvalue_behave_like_it(
    sequence: list[Put | Delete | CompareAndSet],
) -> None:
    real, model = KeyValue(), KeyValueModel()
    state = model.initial
    for command in sequence:
        call = as_command(command)
        expected = apply_function(real)(call, Context())
        assert model.step(state, command, "another output") is None
        state, output = model.apply(state, command)
        assert output == expected
        assert model.apply(state, Get("x")) == (state, real.items.get("x"))


class StaleReads(CounterModel):
    """A counter whose reads, which add 0, may return an earlier sum."""

    def step(self, state: int, wanted: int, output: object) -> int | None:
        if wanted == 0 and isinstance(output, int):
            return state if output <= state else None
        return state + wanted


def test_a_model_can_permit_several_outputs() -> None:
    model: Model[int, int, int] = StaleReads()
    history = [Operation("a", 0, 5, 5, 0, 1), Operation("b", 0, 0, 0, 2, 3)]
    assert check(model, history).result is Result.LINEARIZABLE
    assert check(CounterModel(), history).result is Result.NOT_LINEARIZABLE
