#!/usr/bin/env bash
# Installs Debian packages without leaving their services running or enabled. tools/prepare.sh runs it as root.
#
#   tools/install_packages.sh PACKAGE...
#
# Exit status 1 means that the packages are not installed. A higher one means that the caller must stop.
set -uo pipefail
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
root=${DPKG_ROOT:-} # Tests set this.

error() { printf '!! %s\n' "$@" >&2; }

# packages STATUS: lists the packages whose status matches the regular expression
packages() {
    dpkg-query --show --showformat '${db:Status-Status} ${binary:Package}\n' | sed -nE "s/^($1) //p"
}
UNFINISHED='half-installed|unpacked|half-configured'
PRESENT="$UNFINISHED|installed|triggers-.*"

# Lists the links that start services at boot. Those that a removed package left behind do not count,
# because they only take effect when it is installed again.
boot_links() {
    local link
    for link in "$root"/etc/systemd/{system,user}/*.{wants,requires}/*; do
        [ ! -e "$link" ] || echo "$link"
    done
    for link in "$root"/etc/rc?.d/S*; do
        [ ! -x "$link" ] || echo "$link"
    done
}

# except LINES: removes these lines from its input
except() { grep -vxF -e "$1"; }

disable_new_services() {
    local link
    for link in $(boot_links | except "$old_links"); do
        case "$link" in
        */rc?.d/*) [ ! -e "$link" ] || update-rc.d "${link##*/S[0-9][0-9]}" disable ;;
        *) rm -f "$link" ;; # This is what `systemctl disable` does, but systemctl may be missing.
        esac
    done
    [ ! -d "$root/run/systemd/system" ] || systemctl daemon-reload
}

finish() {
    local status=$? enabled
    trap '' INT TERM HUP PIPE
    disable_new_services >>"$work/log" 2>&1
    enabled=$(boot_links | except "$old_links" | xargs)
    if [ "$status" -ne 0 ] || [ -n "$enabled" ]; then
        tail -n 5 "$work/log" >&2
    fi
    if [ -n "$enabled" ]; then
        error "New services are still enabled, and would start at the next boot." \
            "Disable them: sudo rm $enabled"
        status=2
    fi
    if [ -n "$(packages "$UNFINISHED")" ]; then
        error "The installation is incomplete. The next run of apt would finish it and start its services." \
            "Undo it first: sudo dpkg --remove --force-remove-reinstreq $(packages "$PRESENT" | except "$old_packages" | xargs)"
        status=2
    fi
    rm -rf "$work"
    exit "$status"
}

if [ -n "$(packages "$UNFINISHED")" ]; then
    error "An earlier installation is incomplete: see \`dpkg --audit\`. Finish or undo it first."
    exit 1
fi
old_packages=$(packages "$PRESENT")
old_links=$(boot_links)
for package in "$@"; do
    service=${package%-server}
    if grep -qE "/(S[0-9]{2}$service|$service\.service)\$" <<<"$old_links"; then
        error "The service $service is already enabled, so installing $package could start it at the next boot." \
            "If you want that: sudo apt-get install $package"
        exit 1
    fi
done

work=$(mktemp -d) || exit 1
trap finish EXIT
trap 'exit 130' INT TERM HUP # With a trap, bash waits for apt to exit before it cleans up.

# Packages start and stop services through these two programs. Overriding them in dpkg's PATH affects
# only this installation, whereas a policy-rc.d would affect the whole machine and could be left behind.
for program in invoke-rc.d deb-systemd-invoke; do
    ln -s "$(type -P true)" "$work/$program" || exit 1
done
{
    apt-get update -qq &&
        apt-get install -y -qq --no-install-recommends --no-remove \
            -o "DPkg::Path=$work:/usr/sbin:/usr/bin:/sbin:/bin" "$@"
} >"$work/log" 2>&1 </dev/null || exit 1
