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
        image: ["python:3.15-bookworm"]
        include:
          - { target: test, image: "python:3.14-trixie" }
    timeout-minutes: 60
    runs-on: ubuntu-latest
    container:
      image: ${{ matrix.image }}
      options: --privileged --init # Tests create network namespaces and mount small disks.
    env:
      HOME: /root # Firefox refuses the one that belongs to another user.
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends systemd
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: ./.github/actions/make
        with:
          target: ${{ matrix.target }}

  # These jobs have never run. They test what docs/how_to/install.md claims for each system.
  other-systems:
    strategy:
      fail-fast: false
      matrix:
        include:
          - os: macos-latest # the quick tier of all packages, and the wraft command
            tests: tests
            integration: tests/unit/node/client tests/headless/test_node_readme.py
          - os: windows-latest # Client, Member over TCP and the pytest fixture
            tests: >-
              tests/unit/core/consensus tests/scenarios tests/conformance/test_sqlite.py
              tests/unit/transport/tcp/test_conformance.py tests/unit/node/testing
            integration: tests/unit/node/client/test_client.py tests/examples/test_aiortc_cluster.py
    name: ${{ matrix.os }}
    timeout-minutes: 30
    runs-on: ${{ matrix.os }}
    env:
      PYTHONUTF8: "1" # The tests read their own files without naming an encoding.
    steps:
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-python@ece7cb06caefa5fff74198d8649806c4678c61a1 # v6.3.0
        with:
          python-version: "3.15"
      - run: python -m pip install --require-hashes --no-deps -r requirements/dev.txt
      - run: printf -- '-e ./%s\n' packages/*/ apps/*/ | uv pip install --system --no-deps --no-build-isolation -r -
        shell: bash
      - run: pytest ${{ matrix.tests }} -m "not browser" -n auto
        env:
          CI: "" # Tests that need Linux may be skipped.
      - run: pytest ${{ matrix.integration }} -n auto
