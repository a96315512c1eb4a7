name: Check
description: Runs one job of tests/suites.ini with the build cache.

inputs:
  job:
    description: The job.
    required: true

runs:
  using: composite
  steps:
    - uses: actions/setup-go@v6
      with:
        go-version-file: tests/compatibility/tikv-go/go.mod
        cache: false
    - uses: actions/setup-python@v6
      with:
        python-version-file: .python-version
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: "25"
    - uses: actions/setup-node@v6
      with:
        node-version: "26"
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
        micromamba-binary-path: ${{ runner.temp }}/micromamba/micromamba
    - name: Install Rust
      shell: bash
      run: |
        echo "$RUNNER_TEMP/micromamba" >>"$GITHUB_PATH"
        rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
    # The job `workspace` saves this entry, and the others start from it.
    - uses: actions/cache@v4
      with:
        path: |
          ~/.cargo/registry
          ~/.cache/braid-build/last-use
          ~/.cache/braid-build/lock
          ~/.cache/braid-build/source
          ~/.cache/braid-build/target
        key: build-${{ env.RUSTUP_TOOLCHAIN }}-${{ hashFiles('Cargo.lock') }}-${{ github.sha }}
        restore-keys: build-${{ env.RUSTUP_TOOLCHAIN }}-${{ hashFiles('Cargo.lock') }}-
    - uses: actions/cache@v4
      with:
        path: |
          ~/.cache/braid-build/lock
          ~/.cache/braid-build/passed
        key: passed-${{ inputs.job }}-${{ github.run_id }}
        restore-keys: passed-${{ inputs.job }}-
    # The suite's own cluster needs root and cgroup v1. The runner's binaries need a newer C library than the image's base has.
    - name: Start Kubernetes
      if: inputs.job == 'kubernetes'
      shell: bash
      run: |
        kind create cluster --kubeconfig "$RUNNER_TEMP/kubeconfig" --wait 5m
        echo "KUBECONFIG=$RUNNER_TEMP/kubeconfig" >>"$GITHUB_ENV"
        echo "LOAD=kind load docker-image" >>"$GITHUB_ENV"
        docker pull gcr.io/distroless/cc-debian13:nonroot
        docker tag gcr.io/distroless/cc-debian13:nonroot "$(sed -n 's/^FROM \(.*\) AS base$/\1/p' Containerfile)"
    - shell: bash
      env:
        JOB: ${{ inputs.job }}
      run: |
        .ci/run
        # This would double the size of the saved cache.
        rm -rf ~/.cache/braid-build/target/debug/incremental
