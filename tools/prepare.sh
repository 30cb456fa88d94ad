#!/usr/bin/env bash
# Installs programs that the make targets need, or prints how to install them.
#
#   tools/prepare.sh venv       creates .venv, unless it exists and its Python is new enough
#   tools/prepare.sh npm        checks Node.js and npm
#   tools/prepare.sh chromium   Chromium, for `make test`
#   tools/prepare.sh browser    Chromium, on Linux also Xvfb; Firefox and WebKit if possible
#   tools/prepare.sh relays     an MQTT broker (Mosquitto) and a TURN server (coturn) for tests
#   tools/prepare.sh hosts      iproute2 and nftables for tests with several hosts, which only root can run
#   tools/prepare.sh caddy      Caddy, for `make lan`
#   tools/prepare.sh servers    etcd, etcdctl and h2load, for comparison benchmarks; Caddy and PostgreSQL for tests,
#                               and the utilities that tests call: curl, openssl, sqlite3 and mkfs.ext4
#
# It installs Debian packages only as root or if `sudo -n` works, so it never asks for a password.
# Their services are neither started nor left enabled, because tests and benchmarks start their own servers.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

say() { printf '== %s\n' "$*"; }

give_up() {
    printf '!! %s\n' "$@" >&2
    exit 1
}

# Unlike `command -v`, this ignores the functions below.
have() { type -P "$1" >/dev/null; }

as_root() {
    if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo -n "$@"; fi
}

may_install() {
    have apt-get && { [ "$(id -u)" -eq 0 ] || { have sudo && sudo -n true 2>/dev/null; }; }
}

# install_debian PACKAGE...: fails if that is not allowed, or if apt fails. It ends the script after
# Ctrl-C, or if the user has to clean up.
install_debian() {
    may_install || return 1
    say "Installing Debian packages: $*"
    local status=0
    as_root "$BASH" tools/install_packages.sh "$@" || status=$?
    [ "$status" -le 1 ] || exit "$status"
    return "$status"
}

new_enough() {
    have "$1" && "$1" -c 'import sys; sys.exit(sys.version_info < (3, 14))' 2>/dev/null
}

find_python() {
    local candidate
    for candidate in ${PYTHON:-} python3.15 python3 python3.14; do
        if new_enough "$candidate"; then
            printf '%s\n' "$candidate"
            return
        fi
    done
    return 1
}

venv() {
    local python version
    if [ -e .venv/made ] && new_enough .venv/bin/python; then return; fi
    python=$(find_python) || give_up "Python 3.14 or newer is needed and was not found." \
        "Install it, for example with \`uv python install 3.15\`, or add its path to your command: PYTHON=/path/to/python3"
    version=$("$python" -c 'import sys; print("%d.%d" % sys.version_info[:2])')
    if ! "$python" -c 'import ensurepip, venv' 2>/dev/null; then
        # In Debian these two modules are in a separate package.
        install_debian "python$version-venv" && "$python" -c 'import ensurepip, venv' 2>/dev/null ||
            give_up "$python cannot create virtual environments: its modules venv and ensurepip are missing." \
                "Install them: sudo apt-get install python$version-venv"
    fi
    say "Creating .venv with Python $version"
    "$python" -m venv --clear .venv
    : >.venv/made
}

npm_program() {
    have npm && node -e 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)' 2>/dev/null ||
        give_up "Node.js 26 or newer is needed, with npm, and was not found." "Install it from https://nodejs.org/en/download"
}

playwright_has_chromium() {
    .venv/bin/python - <<'PYTHON' 2>/dev/null
import pathlib, sys
from playwright.sync_api import sync_playwright
with sync_playwright() as playwright:
    sys.exit(not pathlib.Path(playwright.chromium.executable_path).exists())
PYTHON
}

# Only some tests need Firefox and WebKit, and not every system has them, so a failure is not fatal.
firefox() {
    [ "$(uname -s)" = Linux ] || return 0
    have firefox-esr || have firefox || install_debian firefox-esr ||
        say "Tests in a stock Firefox are skipped: firefox-esr is missing"
}

webkit() {
    [ "$(uname -s)" = Linux ] || return 0
    have WebKitWebDriver || install_debian webkit2gtk-driver ||
        say "Tests in WebKit are skipped: webkit2gtk-driver is missing"
}

# chromium_with [PACKAGE...]: installs Chromium if it is missing, and these packages
chromium_with() {
    local missing=("$@")
    have chromium || have chromium-browser || have google-chrome || missing=(chromium "$@")
    [ ${#missing[@]} -gt 0 ] || return 0
    install_debian "${missing[@]}" && return 0
    case " ${missing[*]} " in *" xvfb "* | *" xauth "*)
        give_up "Missing for the tests in a real browser: ${missing[*]}" \
            "Install them: sudo apt-get install ${missing[*]}" \
            "Without a browser \`make quick\` runs all other tests."
        ;;
    esac
    if playwright_has_chromium; then
        say "chromium is not installed: the tests use the browser that Playwright has installed"
    else
        give_up "Missing for the tests in a real browser: ${missing[*]}" \
            "Debian: sudo apt-get install ${missing[*]}" \
            "Elsewhere: .venv/bin/playwright install --with-deps chromium" \
            "Without a browser \`make quick\` runs all other tests."
    fi
}

browser() {
    local missing=""
    if [ "$(uname -s)" = Linux ]; then
        have Xvfb || missing+=" xvfb"
        have xauth || missing+=" xauth"
    fi
    chromium_with $missing
    firefox
    webkit
}

relays() {
    have mosquitto || [ -x /usr/sbin/mosquitto ] || install_debian mosquitto ||
        say "Tests with an MQTT broker are skipped, because mosquitto is missing"
    have turnserver || install_debian coturn ||
        say "Tests with a TURN server are skipped, because coturn is missing"
}

hosts() {
    # Without network namespaces these tests are skipped anyway.
    [ "$(uname -s)" = Linux ] && [ "$(id -u)" -eq 0 ] && unshare --net true 2>/dev/null || return 0
    have ip || install_debian iproute2 ||
        say "Tests with several hosts are skipped, because iproute2 is missing"
    have nft || install_debian nftables || say "Tests with NAT are skipped, because nftables is missing"
}

caddy_program() {
    have caddy || install_debian caddy ||
        give_up "Caddy is needed and was not found." "Install it (Debian: sudo apt-get install caddy; macOS: brew install caddy)."
}

servers() {
    local missing=()
    have etcd || missing+=(etcd-server)
    have etcdctl || missing+=(etcd-client)
    have h2load || missing+=(nghttp2-client)
    [ ${#missing[@]} -eq 0 ] || install_debian "${missing[@]}" ||
        say "The benchmark leaves out etcd, because these are missing: ${missing[*]}"
    have caddy || install_debian caddy ||
        say "Tests of the files in deploy/ are skipped, because caddy is missing"
    have initdb || compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null ||
        install_debian postgresql ||
        say "Tests of the keeper with PostgreSQL are skipped, because postgresql is missing"
    missing=()
    have curl || missing+=(curl)
    have openssl || missing+=(openssl)
    have sqlite3 || missing+=(sqlite3)
    have mkfs.ext4 || [ -x /usr/sbin/mkfs.ext4 ] || missing+=(e2fsprogs)
    [ ${#missing[@]} -eq 0 ] || install_debian "${missing[@]}" ||
        say "Some tests will fail, because these are missing: ${missing[*]}"
}

case "${1:-}" in
venv) venv ;;
npm) npm_program ;;
chromium) chromium_with ;;
browser) browser ;;
relays) relays ;;
hosts) hosts ;;
caddy) caddy_program ;;
servers) servers ;;
*) give_up "Usage: tools/prepare.sh venv|npm|chromium|browser|relays|hosts|caddy|servers" ;;
esac
