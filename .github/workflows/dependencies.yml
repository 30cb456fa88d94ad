# Tests the newest and the lowest versions of the dependencies that the packages allow.
name: Dependencies
on:
  schedule:
    - cron: "29 4 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  dependencies:
    timeout-minutes: 45
    runs-on: ubuntu-latest
    container:
      image: python:3.15-bookworm
      options: --init
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: ./.github/actions/make
        with:
          target: test-dependencies
