name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # scheduled.yml runs all other tests.
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    # The tests install Debian's builds of real servers as root.
    container:
      image: golang:1.26-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the budget reads its history
          persist-credentials: false
      - uses: ./.github/actions/prepare
        with:
          save-cache: ${{ github.event_name == 'push' }}
      - run: make check
