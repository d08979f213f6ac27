# An example workflow that runs a scenario in eight shards on GitHub Actions. Copy it to
# .github/workflows/sweep.yaml in your fork of hearsay. deploy/sweep/README.md is the guide.
name: sweep

on:
  workflow_dispatch:
    inputs:
      scenario:
        description: Path of the scenario in the repository
        default: sim/examples/packet-loss.yaml
        required: true

permissions:
  contents: read

env:
  SCENARIO: ${{ inputs.scenario }}

jobs:
  # All shards and the merge must use the same build.
  build:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          check-latest: true
      - run: go build -o hearsay ./cmd/hearsay
      - uses: actions/upload-artifact@v7
        with:
          name: program
          path: hearsay

  shard:
    needs: build
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        shard: [0, 1, 2, 3, 4, 5, 6, 7]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: program
      - run: |
          chmod +x hearsay
          ./hearsay sim run "$SCENARIO" --shard ${{ matrix.shard }}/${{ strategy.job-total }} > shard-${{ matrix.shard }}.txt
      - uses: actions/upload-artifact@v7
        with:
          name: shard-${{ matrix.shard }}
          path: shard-${{ matrix.shard }}.txt

  # This job fails if the scenario does. The table appears on the page of the workflow run.
  merge:
    needs: shard
    runs-on: ubuntu-latest
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - run: |
          chmod +x hearsay
          ./hearsay sim merge shard-*.txt --output markdown >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: report
          path: out/
