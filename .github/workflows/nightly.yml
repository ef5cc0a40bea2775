name: nightly

on:
  schedule:
    - cron: '23 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  all:
    uses: ./.github/workflows/script.yml
    with:
      script: run
      argument: all
  nightly:
    strategy:
      fail-fast: false
      matrix:
        script: [neighbours, move, long]
    uses: ./.github/workflows/script.yml
    with:
      script: ${{ matrix.script }}
  kubernetes:
    # It needs version 1 of cgroups, which GitHub's own runners lack.
    if: vars.KUBERNETES_RUNNER != ''
    uses: ./.github/workflows/script.yml
    with:
      script: kubernetes
      runner: ${{ vars.KUBERNETES_RUNNER }}
