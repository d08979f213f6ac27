# The part of 'make release-check' that a hosted runner can do. kubernetes-test needs a cluster, and
# overload-test, validity and live need an idle machine, because they measure real nodes.
name: Release checks

on:
  schedule:
    - cron: "17 3 * * 1" # on Mondays
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    name: ${{ matrix.check }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    env: # these take about 100 minutes on two cores
      CHURN_SEEDS: 120000
      RANDOM_SEEDS: 6000
      CALM_SEEDS: 6000
    strategy:
      fail-fast: false
      matrix:
        check: [test-long, race, sim, fresh-seeds, scenarios, fuzz, vulncheck, cross-all, differential, lessons, monitoring-test]
        include:
          - {check: guides-test, root: true}
          - {check: cluster-test, root: true}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - if: ${{ !matrix.root }}
        run: make release-check CHECKS=${{ matrix.check }}
      - if: ${{ matrix.root }}
        run: sudo env "PATH=$PATH" make release-check CHECKS=${{ matrix.check }}
