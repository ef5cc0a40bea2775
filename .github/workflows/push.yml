name: push

on:
  push:
    branches: ['**']
  pull_request:

permissions:
  contents: read

concurrency:
  group: push-${{ github.ref }}
  cancel-in-progress: true

jobs:
  run:
    uses: ./.github/workflows/script.yml
    with:
      script: run
