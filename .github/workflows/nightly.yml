# Runs each night what a change does not have to wait for.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  linux:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: all
            command: npm run test:all
          - name: tools
            command: npm run test:tools
          # Each run takes the next tenth, so ten nights plant every bug.
          - name: planted-bugs
            command: npm run browsers -- --chromium && npm run mutations -- --tenth "$GITHUB_RUN_NUMBER"
    runs-on: ubuntu-latest
    timeout-minutes: 180
    # As root on Debian, the scripts install the browsers and Redis.
    container:
      image: node:26-bookworm
      options: --init --shm-size=2g
    steps:
      - uses: actions/checkout@v7
        with:
          # The tests build the latest release from its commit.
          fetch-depth: 0
          persist-credentials: false
      # The test of examples/django takes Django from conda-forge.
      - uses: mamba-org/setup-micromamba@v3
        if: matrix.name == 'all'
        with:
          init-shell: none
      - name: Run the tests
        # The runner's user owns the checkout and the default home. Git and Firefox refuse both to root.
        run: |
          export HOME=/root
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          npm install --global npm@12
          npm ci
          ${{ matrix.command }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: test-results-${{ matrix.name }}
          path: test-results
          if-no-files-found: ignore
