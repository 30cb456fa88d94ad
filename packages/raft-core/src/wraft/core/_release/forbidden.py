"""The names that a State must not use, and what to use instead. See `names` for the targets.

`_protection.clocks` has the clocks and the sources of random numbers.
"""

from collections.abc import Iterable
from typing import Final, NamedTuple

from wraft.core._protection.clocks import Source

_CLOCK: Final = (
    "{state} uses {name}, which differs between members. Give the command `context: Context` as "
    "its first parameter, and use `context.now` (Unix seconds)"
)
_DATE: Final = f"{_CLOCK}, as in `datetime.fromtimestamp(context.now, UTC)`, or its `.date()`"
_ZONE: Final = (
    "{state} uses {name} without a time zone, and each member may have another. Write "
    "`datetime.fromtimestamp(context.now, UTC)`, and give your other datetimes the zone UTC too"
)
_RANDOM: Final = (
    "{state} uses {name}, which differs between members. Give the command `context: Context` as "
    "its first parameter, and use `context.random`"
)
_ID: Final = (
    "{state} uses {name}, which differs between members. Give the command the parameter "
    "`id: str = NEW_ID` instead, or pass it a secret as an argument"
)
_UUID: Final = (
    "{state} uses {name}, which differs between members. Give the command the parameter "
    "`id: UUID = NEW_ID` or `id: str = NEW_ID` instead, with NEW_ID from wraft.core"
)
CLOCKS: Final = {
    Source.CLOCK: _CLOCK,
    Source.DATE: _DATE,
    Source.ZONE: _ZONE,
    Source.RANDOM: _RANDOM,
    Source.ID: _ID,
    Source.UUID: _UUID,
}
MODULE: Final = (
    "{state} uses the module {name} as a value, which hides whether it reads a clock or draws "
    "random numbers. Name its functions directly. In a command, take `context: Context` as the "
    "first parameter, and use `context.now` (Unix seconds) or `context.random`"
)
UNKNOWN_SYNTAX: Final = (
    "{state} uses syntax that this version of WRaft cannot check ({name}). Write it another way, "
    "or upgrade WRaft"
)
DEFAULT: Final = (
    "{state} uses {name} in a default, but all members must start from the same data. Give it "
    "constant defaults, and set the value in a command"
)
MIGRATION: Final = (
    "{state} uses {name} in a migration, but all members must get the same result. Use a constant, "
    "or compute the value from the data"
)
EFFECT: Final = (
    "{state} uses {name}, but each command runs several times, and again after a restart, so its "
    "effect would be repeated. Keep the data in the State's fields, and let your program react to "
    "commands with `node.observe_applied`: see docs/how_to/write_a_state.md#logs-and-side-effects"
)
_NEVER: Final = "{state} could never be updated, because it uses {name}, which"
_PAGE: Final = (
    f"{_NEVER} exists only in a page. Move that code to the view, so that the State uses neither "
    "wraft.web nor js"
)
TRANSLATION: Final = (
    "{state} uses {name}, but members with different languages must compute the same result. Write "
    'the text as it is, as in `raise Refused(f"{{label}} is taken.")`: each device translates it '
    "when it is shown. See docs/how_to/languages.md#refusals"
)
_PICKLE: Final = (
    f"{_NEVER} finds classes by name and would mix those of different releases. Encode the data "
    "with msgspec or json instead"
)
INTROSPECTION: Final = (
    f"{_NEVER} would behave differently in the saved copy of the State. Write data and text as "
    "Python constants, and use `import` statements"
)
SETTING: Final = (
    "{state} uses {name}, but settings and files can differ between members and restarts, which "
    "would lose writes. Keep the value in a field of the State, and change it with a command. If "
    "it never changes, write it as a Python constant"
)


def _names(module: str, names: str) -> list[str]:
    return [f"{module}.{name}" for name in names.split()]


_EFFECTS: Final = [
    *("sqlite3.connect", "shelve.open", "dbm.open", "psycopg.connect", "psycopg2.connect"),
    *("pymysql.connect", "sqlalchemy.create_engine", "pymongo.MongoClient", "redis.Redis"),
    *("redis.from_url", "boto3.client", "urllib.request.urlopen", "socket.create_connection"),
    *("os.system", "smtplib.SMTP", "smtplib.SMTP_SSL", "django.core.mail.send_mail"),
    *_names("subprocess", "run call check_call check_output Popen"),
    *_names("requests", "get post put patch delete request Session"),
    *_names("httpx", "get post put patch delete request Client"),
    *_names("prometheus_client", "Counter Gauge Histogram Summary"),
]
_MESSAGES: Final = {
    **dict.fromkeys(_EFFECTS, EFFECT),
    **dict.fromkeys(("wraft.web", "js", "pyodide", "pyscript"), _PAGE),
    "wraft.web.i18n": TRANSLATION,
    **dict.fromkeys(("pickle", "cloudpickle", "dill"), _PICKLE),
    **dict.fromkeys(("importlib", "pkgutil", "sys.modules", "inspect.getdoc"), INTROSPECTION),
    **dict.fromkeys(
        (
            *("os.environ", "os.environb", "os.getenv", "os.getenvb", "os.path.expandvars"),
            *("os.path.exists", "os.path.isfile"),
            *("sys.argv", "argparse", "configparser", "getopt", "optparse"),
            *("constance", "django.conf", "flask.current_app", "starlette.config"),
            *("decouple", "dotenv", "dynaconf", "environ", "environs", "hydra", "omegaconf"),
            *("pydantic_settings", "pydantic.BaseSettings", "pydantic.v1.BaseSettings"),
        ),
        SETTING,
    ),
}
"""The message for each forbidden name, which also covers the names within it."""


class Rule(NamedTuple):
    """A forbidden name, and the message about it."""

    name: str
    message: str

    @property
    def is_for_commands(self) -> bool:
        """Whether only the code that commands run must avoid it, and not all that is released."""
        return self.message == EFFECT


def rule_for(targets: Iterable[str]) -> Rule | None:
    """Return the rule that forbids one of these targets, if there is one."""
    for target in targets:
        name = target
        while name:
            if name in _MESSAGES:
                return Rule(name, _MESSAGES[name])
            name = name.rpartition(".")[0]
    return None
