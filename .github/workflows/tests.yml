# Runs the commands of .ci/run for each change, and before a release.
name: Tests
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        target: [test, test-integration]
        image: ["debian:12"] # Python 3.11
        include:
          - { target: test, image: "debian:13" } # Python 3.13
          - { target: test, image: "python:3.14-trixie" }
    timeout-minutes: 30
    runs-on: ubuntu-latest
    container:
      image: ${{ matrix.image }}
      options: --privileged --init # Tests create network namespaces and mount small disks.
    env:
      HOME: /root # Firefox refuses the one that belongs to another user.
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make npm python3-venv systemd
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: ./.github/actions/make
        with:
          target: ${{ matrix.target }}
