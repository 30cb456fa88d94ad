import json

from wraft.introducer.limits import Limits
from wraft.introducer.room_rules import Introducer
from wraft.introducer.status_pages import Page, StatusPages


def find(pages: StatusPages, path: str) -> Page:
    page = pages.find(path)
    assert page is not None
    return page


def test_a_draining_introducer_is_healthy_but_not_ready() -> None:
    pages = StatusPages(Introducer(Limits()))
    assert find(pages, "/readyz").status == 200
    pages.is_ready = False
    assert find(pages, "/readyz").status == 503
    health = find(pages, "/healthz")
    assert health.status == 200
    assert json.loads(health.body) == {"status": "ok", "rooms": 0, "members": 0, "connections": 0}


def test_other_paths_have_no_page() -> None:
    pages = StatusPages(Introducer(Limits()))
    assert pages.find("/v1") is pages.find("/") is pages.find("/healthz/") is None
