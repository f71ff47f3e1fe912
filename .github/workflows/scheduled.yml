name: Scheduled

on:
  schedule:
    - cron: '17 2 * * *' # every night
    - cron: '17 5 * * 6' # on Saturdays; the jobs below compare with this text
  workflow_dispatch:

permissions:
  contents: read

jobs:
  vulnerabilities:
    if: github.event.schedule != '17 5 * * 6'
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: '1.26'
          check-latest: true # the Go that a release would use
      - run: make vulncheck

  nightly:
    if: github.event.schedule != '17 5 * * 6'
    name: make ${{ matrix.target }}
    strategy:
      fail-fast: false
      matrix:
        target:
          - verify # leaves out the suite contract, which needs files that we may not redistribute
          - e2e SUITE=browser
          - e2e SUITE=deploy
    runs-on: ubuntu-24.04
    timeout-minutes: 180 # the suite deploy takes 80 on two cores without KVM
    # The tests install Debian's builds of real servers as root, and mount file systems.
    container:
      image: golang:1.26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: make ${{ matrix.target }}

  weekly:
    if: github.event.schedule != '17 2 * * *'
    name: make ${{ matrix.target }}
    strategy:
      fail-fast: false
      matrix:
        target:
          # The suite long is split, because a job may run for at most six hours.
          - e2e SUITE=long PKG='./agent/... ./crdt/... ./hub/... ./proto/...'
          - e2e SUITE=long PKG='./cmd/... ./connectors/... ./deploy/...'
          - e2e SUITE=long PKG='./bench/e2e/[a-l]*'
          - e2e SUITE=long PKG='./bench/e2e/[m-z]*'
          - e2e SUITE=long PKG='./bench/browser/... ./bench/chaos/... ./bench/deploy/... ./bench/docs/...'
          - e2e SUITE=long PKG='./bench/perf/... ./bench/repo/... ./bench/rig/... ./bench/sim/...'
          - e2e SUITE=promises
          - e2e SUITE=jobs
          - e2e SUITE=day
          - e2e SUITE=stories
          - e2e SUITE=data
          - e2e SUITE=columns
          - e2e SUITE=shop
          - e2e SUITE=requests
          - e2e SUITE=verify
          - e2e SUITE=hostile
          - e2e SUITE=upgrade
          - e2e SUITE=certify
          - e2e SUITE=soak
          - e2e SUITE=crash
          - e2e SUITE=crash-agent
          - e2e SUITE=crash-sql
          - e2e SUITE=crash-store
          - e2e SUITE=mutants
          - e2e SUITE=fuzz
          - sim SEEDS=2000
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: golang:1.26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: make ${{ matrix.target }}
