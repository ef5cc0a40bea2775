name: nightly

on:
  schedule:
    - cron: '23 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    strategy:
      fail-fast: false
      matrix:
        script: [neighbours, move, upgrade, long, kubernetes]
    uses: ./.github/workflows/script.yml
    with:
      script: ${{ matrix.script }}
