# Publishes the packages when `make release` has added a tag: docs/project/releasing.md
name: Publish
on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/pythons
      - run: make dist
      - run: .venv/bin/python -m tools.release notes "${GITHUB_REF_NAME#v}" > build/notes.md
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: |
            build/dist/*.whl
            build/dist/*.tar.gz
            build/notes.md

  index:
    needs: build
    runs-on: ubuntu-latest
    environment: pypi
    permissions:
      id-token: write # The index trusts this workflow, so there is no password.
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          packages-dir: dist/
          skip-existing: true # Some were published before a failure.

  notes:
    needs: index
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file notes.md dist/*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
