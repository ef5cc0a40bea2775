name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        include:
          - {script: run, argument: all}
          - {script: release, argument: ''}
    uses: ./.github/workflows/script.yml
    with:
      script: ${{ matrix.script }}
      argument: ${{ matrix.argument }}

  # The only job that may write. It builds nothing, and installs nothing.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: out
      - run: .ci/publish "$GITHUB_REF_NAME" out
        env:
          GH_TOKEN: ${{ github.token }}
