"""The build cache, and the runner of suites and benchmarks. CONTRIBUTING.md says how they are used."""
