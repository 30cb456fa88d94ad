# An introducer with a keeper for all pages, and a member of one page's cluster that is always there.
#
#   echo WRAFT_KEY=... > .env     the key is in the command under "Invite" on the page
#   docker compose up --build --detach
#
# A web server with TLS passes /v1 and /keeper/v1 on to port 8765: see ../nginx and ../caddy.
# Replace example.org: the keeper admits only members that use a name given with --keep-host.

name: wraft

x-common: &common
  image: wraft
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  introducer:
    <<: *common
    build:
      context: ../..
      dockerfile: deploy/containers/Containerfile
    # The web server's connections arrive from the network of the containers.
    command: >-
      wraft introducer --host 0.0.0.0 --port 8765 --trusted-proxy 10.0.0.0/8
      --trusted-proxy 172.16.0.0/12 --trusted-proxy 192.168.0.0/16 --keep /data
      --keep-host a.example.org --keep-host b.example.org --keep-host c.example.org
    volumes: ["keeper:/data"]
    ports: ["127.0.0.1:8765:8765"]
    healthcheck:
      test: [CMD, python, -c, "import urllib.request as r; r.urlopen('http://127.0.0.1:8765/healthz')"]

  member:
    <<: *common
    depends_on: [introducer]
    # WebRTC uses any UDP port. Behind the network of a container it would need a TURN server.
    network_mode: host
    command: >-
      wraft run --name always-there --state todo --introducer ws://127.0.0.1:8765/v1
      --metrics-address 127.0.0.1:9470
    # Not /readyz: while nobody has the page open, this member may well be without a majority.
    healthcheck:
      test: [CMD, python, -c, "import urllib.request as r; r.urlopen('http://127.0.0.1:9470/healthz')"]
    environment:
      WRAFT_KEY: ${WRAFT_KEY:?write it to the file .env}
    volumes: ["member:/data"]

volumes:
  keeper:
  member:
