name: Every test

on:
  schedule:
    - cron: "17 21 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        part:
          - checks
          - demo
          - planted
          - archive
          - containers
          - services
          - ledger
          - consensus
          - contracts
          - escort
          - border
          - gateway
          - api
          - console
          - traders
          - forms
          - freight
          - screens
          - validator
          - processes
          - stored-formats
          - nodes
          - installation
          - networks
          - second-year
          - guides
          - languages
          - repository
    uses: ./.github/workflows/stage.yml
    with:
      arguments: --keep-going full ${{ matrix.part }}
