# A workflow for GitHub Actions: copy it to .github/workflows/tests.yml
name: Tests
on: [push, pull_request]

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    env:
      CLUSTER: localhost:7401,localhost:7402,localhost:7403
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
        run: uv pip install "wraft @ git+$WRAFT#subdirectory=packages/wraft" pytest
      - name: Start a cluster
        run: |
          wraft new --out cluster.key
          for n in 1 2 3; do
            wraft run --key-file cluster.key --state coordination --data member$n \
              --listen :740$n --join "$CLUSTER" > member$n.log 2>&1 &
          done
          wraft init --data member1
          wraft token create --data member1 --propose --out shop.token
      - name: Test
        run: pytest
      - if: failure()
        run: tail member*.log
