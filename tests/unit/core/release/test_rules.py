"""A State must not read settings, which a release cannot pin. Its loggers may."""

from collections.abc import Iterator
from importlib import import_module, invalidate_caches
from itertools import count
from pathlib import Path
from textwrap import dedent
from typing import Any

import pytest

from tests.unit.core.releases import builds_in
from wraft.core import Node
from wraft.core._release.rules import check_state
from wraft.core.errors import InvalidState
from wraft.testing import Replica
from wraft.testing import check_state as check_conformance

STATE = """
from msgspec import Struct
from wraft.core import command

class Shop(Struct):
    sold: int = 0

    @command
    def sell(self) -> None:
        self.sold += 1
        {body}
"""
_numbers = count()


class Project:
    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def shop(self, top: str, body: str, **modules: str) -> Any:
        package = self._folder / f"generated_rules_{next(_numbers)}"
        package.mkdir()
        state = dedent(top) + STATE.format(body=body)
        for name, text in {"__init__": "", "state": state, **modules}.items():
            (package / f"{name}.py").write_text(text)
        invalidate_caches()
        return import_module(f"{package.name}.state").Shop


@pytest.fixture
def project(tmp_path: Path) -> Iterator[Project]:
    with builds_in(tmp_path):
        yield Project(tmp_path)


@pytest.mark.parametrize(
    "top, body, name",
    [
        ("import os", "os.environ['LIMIT']", "os.environ"),
        ("import os as system", "system.getenv('LIMIT')", "os.getenv"),
        ("import os.path", "os.environ.get('LIMIT')", "os.environ"),
        ("import os", "getattr(os, 'environ')", "os.environ"),
        ("from os import environ as env", "env", "os.environ"),
        ("from os import *", "getenv('LIMIT')", "os.getenv"),
        ("import os\nLIMIT = int(os.getenv('LIMIT', 5))", "LIMIT", "os.getenv"),
        ("import os\ndef limit(value=os.getenv('LIMIT')): ...", "limit()", "os.getenv"),
        ("import sys", "sys.argv[1]", "sys.argv"),
        ("import os", "os.path.exists('closed')", "os.path.exists"),
        ("import io", "io.open('limit')", "open()"),
        ("FILE = None", "with FILE.open('rb') as file: ...", "open()"),
        ("import json\nFILE = None", "json.load(FILE.open())", "open()"),
        ("", "from django.conf import settings", "django.conf"),
        ("", "from django import conf", "django.conf"),
        ("", "import django.conf", "django.conf"),
        ("", "from pydantic_settings import BaseSettings", "pydantic_settings"),
        ("", "from flask import current_app", "flask.current_app"),
        ("import configparser", "configparser.ConfigParser()", "configparser"),
        ("import json", "json.load(open('settings.json'))", "open()"),
        ("from pathlib import Path", "Path('limit').read_text()", "read_text()"),
        ("from pathlib import Path", "Path('limit').open('rb')", "open()"),
        ("from .settings import LIMIT", "LIMIT", "os.environ"),
        ("from . import settings", "settings.LIMIT", "os.environ"),
        ("from .settings import os", "os.getenv('LIMIT')", "os.getenv"),
    ],
)
def test_a_setting_is_refused(project: Project, top: str, body: str, name: str) -> None:
    shop = project.shop(top, body, settings="import os\nLIMIT = os.environ.get('LIMIT')")
    with pytest.raises(InvalidState, match=r"1 problem:\n.*\.py:\d+: Shop uses ") as raised:
        check_state(shop())
    assert f"uses {name}, " in str(raised.value)
    assert "field of the State, and change it with a command" in str(raised.value)


@pytest.mark.parametrize(
    "top, body",
    [
        ("import logging\nlog = logging.getLogger(__name__)", "log.info('sold')"),
        ("from logging import getLogger as get_logger\nlog = get_logger(__name__)", "log"),
        ("", "import structlog; structlog.get_logger(__name__).bind(module=__name__)"),
        ("import logging, os\nlog = logging.getLogger(os.getenv('APP'))", "log"),
        ("import logging, os", "logging.info('sold on %s', os.getenv('HOST'))"),
        ("import os\nSERVER = os.getenv('SERVER')", "os.path.join('a', 'b')"),
        ("from .environ import LIMIT", "LIMIT"),
        ("", "'os.environ, importlib and __file__ are only words here'.split()"),
        ("", "self.open()"),
        ("def open(shop): ...", "open(self)"),
        ("import logging, os\nlog = logging.LoggerAdapter(None, {'at': os.getenv('HOST')})", "log"),
    ],
)
def test_loggers_and_unrelated_code_are_allowed(project: Project, top: str, body: str) -> None:
    check_state(project.shop(top, body, environ="LIMIT = 5")())


def test_the_error_names_the_line_that_the_state_uses(project: Project) -> None:
    shop = project.shop("import os\nSERVER = os.getenv('A')\nLIMIT = os.getenv('B')", "LIMIT")
    with pytest.raises(InvalidState, match=r"state\.py:3: "):
        check_state(shop())


def test_members_and_test_tools_refuse_it_but_a_draft_does_not(project: Project) -> None:
    shop = project.shop("import os", "os.getenv('LIMIT')")
    with pytest.raises(InvalidState, match=r"os\.getenv"):
        Node(shop(), draft=False)
    with pytest.raises(InvalidState, match=r"os\.getenv"):
        Replica(shop())
    with pytest.raises((InvalidState, AssertionError), match=r"os\.getenv"):
        check_conformance(shop, shop.sell())
    Node(shop())


def test_a_state_with_its_own_snapshot_may_read_files_only_outside_of_commands(
    project: Project,
) -> None:
    methods = """
    def snapshot(self) -> bytes: return b""
    def restore(self, data: bytes) -> None: open("scratch").read()"""
    check_state(project.shop("", f"pass{methods}")())
    with pytest.raises(InvalidState, match=r"uses open\(\)"):
        check_state(project.shop("", f"open('limit').read(){methods}")())
