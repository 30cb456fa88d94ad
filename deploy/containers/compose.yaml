# A site with its introducer and keeper, behind Caddy. See docs/how_to/host_a_page.md.
#
# Set these variables in a .env file in this folder:
#   DOMAIN    the host names, separated by spaces
#   OPTIONS   optional: extra options for `wraft web serve`

name: wraft

x-common: &common
  restart: unless-stopped
  mem_limit: 1g  # See "Memory" in docs/reference/introducer.md.
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # A published port can hide client addresses, so that all clients would share one rate limit.
  network_mode: host

services:
  wraft:
    <<: *common
    build:
      context: ../..
      dockerfile: deploy/containers/Containerfile
      target: wraft
    command: wraft web serve /srv/wraft --port 8765 --keep /data --domain ${DOMAIN:?} ${OPTIONS:-}
    env_file: .env  # for the token and TURN secrets
    volumes: ["keeper:/data"]
    tmpfs: [/tmp]  # for SQLite
    healthcheck:
      test: python -c "import urllib.request as r; r.urlopen('http://127.0.0.1:8765/healthz')"

  caddy:
    <<: *common
    build:
      context: ../..
      dockerfile: deploy/containers/Containerfile
      target: caddy
    # Start Caddy directly: a shell or `init: true` would lose the capability for ports 80 and 443.
    # Docker before 24.0.6 also loses it, unless you remove no-new-privileges.
    command: caddy run --adapter caddyfile --config /etc/caddy/Caddyfile
    cap_add: [NET_BIND_SERVICE]
    environment:
      DOMAIN: ${DOMAIN:?}
    volumes: ["certificates:/data"]

volumes:
  keeper:
  certificates:
