# A workflow for GitHub Actions: copy it to .github/workflows/tests.yml
name: Tests
on: [push, pull_request]

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: astral-sh/setup-uv@v7
        with:
          python-version: "3.15"
          activate-environment: true
      - name: Install
        env:
          WRAFT: https://example.org/wraft.git@main # Replace with WRaft's repository and a commit.
        run: uv pip install "wraft[testing,webrtc] @ git+$WRAFT#subdirectory=packages/wraft"
      - name: Test
        run: pytest
