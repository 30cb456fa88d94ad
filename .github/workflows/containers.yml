# Deploys the compose file with Docker. It also runs weekly, because the base images change.
name: Containers
on:
  push:
    branches: [main]
  pull_request:
    paths: ["deploy/**", "tests/deploy/**", "packages/*/pyproject.toml", requirements/server.txt]
  schedule:
    - cron: "43 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  containers:
    timeout-minutes: 30
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: ./.github/actions/make
        with:
          target: test-containers
