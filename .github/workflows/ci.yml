name: CI

on:
  push:
    branches: [main]
    paths-ignore: [deploy/course/**] # a lecturer's own lessons
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: .ci/run
