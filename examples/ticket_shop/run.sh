#!/usr/bin/env bash
# Runs three servers and three web workers until Ctrl-C. The data stays in build/ticket_shop.
set -eu
data=$PWD/build/ticket_shop
cd "$(dirname "$0")/.."
export WRAFT_SERVER=localhost:7401,localhost:7402,localhost:7403

serve() { # Restarts the server whenever it stops, as systemd would.
  trap 'kill $(jobs -p) 2> /dev/null || true; wait; exit' TERM
  while true; do
    wraft run --key-file "$data/key" --state ticket_shop.tickets:Tickets --data "$data/server$1" \
      --listen "localhost:740$1" --join "$WRAFT_SERVER" &
    echo $! > "$data/server$1.pid"
    wait $! || sleep 1
  done
}

mkdir -p "$data"
test -e "$data/key" || wraft new --out "$data/key"
trap 'kill $(jobs -p) 2> /dev/null || true; wait' EXIT
for n in 1 2 3; do serve $n & done

if ! test -e "$data/token"; then # On real servers, do this once by hand.
  wraft init --data "$data/server1"
  wraft token create --data "$data/server1" --name shop --propose --out "$data/token"
fi

# Event streams never end, so a worker that is stopping must not wait for them.
WRAFT_TOKEN=$(cat "$data/token") uvicorn ticket_shop.service:app --workers 3 --timeout-graceful-shutdown 1 &
wait $!
