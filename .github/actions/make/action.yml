name: Make
description: Runs a target of the Makefile with cached downloads, and uploads the reports of failures
inputs:
  target:
    description: The target
    required: true
runs:
  using: composite
  steps:
    - uses: actions/setup-node@249970729cb0ef3589644e2896645e5dc5ba9c38 # v6.5.0
      with:
        node-version: 26
        package-manager-cache: false
    - uses: actions/cache@5a3ec84eff668545956fd18022155c47e93e2684 # v4.2.3
      with:
        path: |
          ~/.cache/pip
          ~/.cache/uv
          ~/.npm
        key: ${{ inputs.target }}-${{ hashFiles('requirements/dev.txt', 'package-lock.json') }}
        restore-keys: ${{ inputs.target }}-
    - run: mkdir -p build && make "$TARGET" 2>&1 | tee build/output.txt
      shell: bash
      env:
        TARGET: ${{ inputs.target }}
    - if: failure() || cancelled()
      uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
      with:
        name: failures-${{ inputs.target }}-${{ strategy.job-index }}
        path: |
          build/output.txt
          build/failures.txt
