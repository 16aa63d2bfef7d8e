name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    name: ${{ matrix.stage }}
    strategy:
      matrix:
        stage: [checks, demo, tests]
    uses: ./.github/workflows/stage.yml
    with:
      arguments: ${{ matrix.stage }}
  compose:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: docker compose -f docker/compose.yaml up --detach
      - name: A visitor signs in at both consoles' gateways
        run: >-
          docker run --rm --interactive --network host --entrypoint python comity
          - http://127.0.0.1:8080 http://127.0.0.1:8082 < tests/nodes/trial_visitor.py
      - run: docker compose -f docker/compose.yaml logs
        if: ${{ failure() }}
