# Enable these hooks with `pre-commit install`. They use the versions that `make` installs.
repos:
  - repo: local
    hooks:
      - id: fix
        name: format the code (make fix)
        entry: make fix
        language: system
        pass_filenames: false
      - id: verify
        name: check style, types and imports (make verify)
        entry: make verify
        language: system
        pass_filenames: false
