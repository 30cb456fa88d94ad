# A workflow for GitHub Actions: copy it to .github/workflows/tests.yml
name: Tests
on: [push, pull_request]

jobs:
  test:
    # aiortc needs an IP address other than 127.0.0.1. GitHub's runners have one; in a sandbox
    # without a network, first run: sudo ip address add 192.0.2.1/32 dev lo
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - run: pip install --upgrade pip
      - name: Install
        working-directory: wheels
        run: pip install -c wraft-packages.txt "wraft[testing,webrtc]"
      - name: Test
        run: pytest
