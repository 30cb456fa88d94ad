# Runs the tests that are too slow for each change, with new random seeds.
name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    timeout-minutes: 180
    runs-on: ubuntu-latest
    container:
      image: python:3.15-bookworm
      options: --privileged --init # Tests create network namespaces and mount small disks.
    env:
      HOME: /root # Firefox refuses the one that belongs to another user.
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends systemd
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          fetch-depth: 0 # The upgrade tests run an earlier commit.
      # In a container, the workspace belongs to another user, so git would refuse to read it.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/make
        with:
          target: nightly

  dist:
    timeout-minutes: 45
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: ./.github/actions/pythons
      - uses: ./.github/actions/make
        with:
          target: dist

  spec:
    timeout-minutes: 45
    runs-on: ubuntu-latest # It has Java.
    env:
      TLA2TOOLS: /tmp/tla2tools.jar
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - name: Download and verify the model checker
        run: |
          gh release download v1.7.4 --repo tlaplus/tlaplus --pattern tla2tools.jar --output "$TLA2TOOLS"
          echo "936a262061c914694dfd669a543be24573c45d5aa0ff20a8b96b23d01e050e88  $TLA2TOOLS" | sha256sum --check
        env:
          GH_TOKEN: ${{ github.token }}
      - uses: ./.github/actions/make
        with:
          target: spec
