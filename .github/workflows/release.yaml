name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  checks:
    needs: chart
    uses: ./.github/workflows/checks.yaml
    with:
      full: true

  chart:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - run: make dist-check TAG="$GITHUB_REF_NAME"
      - run: make dist-chart
      - uses: actions/upload-artifact@v5
        with:
          name: dist-chart
          path: target/dist
          if-no-files-found: error

  program:
    needs: chart
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - run: make dist-image ENGINE=docker
      # The image's program needs an older C library than one compiled on the runner would.
      - name: Pack the image's program
        run: |
          container=$(docker create "localhost/braid:${GITHUB_REF_NAME#v}")
          docker cp "$container:/usr/bin/braid" "$RUNNER_TEMP/braid"
          make dist-archive dist-wheel PROGRAM="$RUNNER_TEMP/braid"
      - name: Try the image and the archive
        run: |
          docker run --rm "localhost/braid:${GITHUB_REF_NAME#v}" --version
          tar --extract --file target/dist/braid-"${GITHUB_REF_NAME#v}"-linux-*.tar.gz --directory target --strip-components 1
          target/braid demo
      - name: Try the wheel
        run: |
          python3 -m venv "$RUNNER_TEMP/venv"
          "$RUNNER_TEMP/venv/bin/pip" install --no-index target/dist/braid_bin-*.whl
          "$RUNNER_TEMP/venv/bin/braid" demo
      - uses: actions/upload-artifact@v5
        with:
          name: dist-${{ matrix.runner }}
          path: target/dist
          if-no-files-found: error

  draft:
    needs: [checks, chart, program]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v6
        with:
          pattern: dist-*
          merge-multiple: true
      - name: Create a draft of the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum --check ./*.sha256
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Braid ${GITHUB_REF_NAME#v}" \
            --notes "CHANGELOG.md lists the changes. Read docs/operations/upgrading.md before an upgrade." ./*
