# Runs one script of .ci on the machine that they all expect. The other workflows call this one.
name: script

on:
  workflow_call:
    inputs:
      script:
        description: A file name in .ci
        type: string
        required: true
      argument:
        description: One argument for the script, or none
        type: string
        default: ''
      runner:
        description: The label of the runner
        type: string
        default: ubuntu-24.04

permissions:
  contents: read

jobs:
  script:
    name: .ci/${{ inputs.script }}
    runs-on: ${{ inputs.runner }}
    timeout-minutes: 240
    container:
      # Debian 12, with git and npm. The tests make namespaces and mounts, leave orphans for init, and use Chromium and ::1.
      image: node:26-bookworm
      options: --privileged --init --shm-size 2g --sysctl net.ipv6.conf.all.disable_ipv6=0
    steps:
      - uses: actions/checkout@v6
        with:
          # .ci/previous builds the last release from the history.
          fetch-depth: 0
          persist-credentials: false
      - run: .ci/prepare
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: '".ci/$SCRIPT" ${ARGUMENT:+"$ARGUMENT"}'
        env:
          ARGUMENT: ${{ inputs.argument }}
          SCRIPT: ${{ inputs.script }}
      - if: inputs.script == 'release'
        uses: actions/upload-artifact@v6
        with:
          name: release
          path: .artifacts/release
          include-hidden-files: true
          if-no-files-found: error
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs-${{ inputs.script }}
          path: .artifacts/logs
          include-hidden-files: true
