name: Checks

# A change passes the gate. Each night, on demand and before a release, everything runs.
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:
    inputs:
      full:
        type: boolean
        default: false

permissions:
  contents: read

env:
  CACHED: ${{ !inputs.full && (github.event_name == 'push' || github.event_name == 'pull_request') && '1' || '' }}
  REQUIRE_TOOLS: "1"
  RUSTUP_TOOLCHAIN: "1.100"

jobs:
  workspace:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@v5
        with:
          # The API is compared with released commits.
          fetch-depth: 0
          persist-credentials: false
      - id: list
        run: echo "jobs=$(tools/suites jobs | jq --compact-output '. - ["workspace"]')" >>"$GITHUB_OUTPUT"
      - uses: ./.github/actions/check
        with:
          job: workspace

  suites:
    needs: workspace
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(needs.workspace.outputs.jobs) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/check
        with:
          job: ${{ matrix.job }}
