# Runs the commands of CONTRIBUTING.md for each change.
name: Tests
on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        target: [test, test-full]
    runs-on: ubuntu-latest
    container: debian:12
    env:
      HOME: /root # Firefox refuses the one that belongs to another user.
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make npm python3-venv
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - run: make ${{ matrix.target }}

  dist:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: ./.github/actions/pythons
      - run: make dist
