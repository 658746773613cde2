name: Test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  linux:
    strategy:
      fail-fast: false
      matrix:
        # Together these are `.ci/run`. `main` is `npm test`, and the others are the stages of `npm run test:more`.
        stage: [main, unit, package, browser]
    runs-on: ubuntu-latest
    timeout-minutes: 60
    # As root on Debian, `npm test` installs Chromium, and `npm run test:more` Firefox, WebKit and Redis.
    container:
      image: node:26-bookworm
      options: --init --shm-size=2g
    steps:
      - uses: actions/checkout@v7
        with:
          # The tests build earlier releases from their commits.
          fetch-depth: 0
          persist-credentials: false
      - name: Run the stage
        # The runner's user owns the checkout and the default home. Git and Firefox refuse both to root.
        run: |
          export HOME=/root
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          npm install --global npm@12
          npm ci
          ${{ matrix.stage == 'main' && 'npm test' || format('npm run test:more -- {0}', matrix.stage) }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: test-results-${{ matrix.stage }}
          path: test-results
          if-no-files-found: ignore

  unit:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npm run types
      - run: npm run lint
      - run: npm run test:unit
