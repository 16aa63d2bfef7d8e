name: One stage

on:
  workflow_call:
    inputs:
      arguments:
        description: The arguments of .ci/run
        type: string
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-latest
    # The script installs Debian's packages, as root.
    container:
      image: python:3.14-bookworm
      # Tests make namespaces and mount disks of their own, and need an init process that reaps what they kill.
      options: --privileged --init --shm-size 2g
    # This container has no engine, so the part `containers` first builds one and its images.
    timeout-minutes: ${{ endsWith(inputs.arguments, 'containers') && 150 || 45 }}
    steps:
      - uses: actions/checkout@v4
        with:
          # The upgrade tests run earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      # The script gets from conda-forge what Debian lacks, if the stage needs it.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: bash .ci/run ${{ inputs.arguments }}
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: results of ${{ inputs.arguments }}
          path: |
            build/ci/*.jsonl
            build/ci/*.xml
          if-no-files-found: ignore
