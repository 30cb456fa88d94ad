name: Pythons
description: Installs all versions of Python that the packages support
runs:
  using: composite
  steps:
    - uses: actions/setup-python@ece7cb06caefa5fff74198d8649806c4678c61a1 # v6.3.0
      with:
        python-version: | # The last one is `python3`.
          3.14
          3.15
