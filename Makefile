# People and CI run the same targets. They build in one cache (tools/cargo), and take suites and benchmarks from tests/suites.ini.

.PHONY: help demo cluster release test test-long lint docs clippy rustdoc verify verify-all fix clean fuzz soak bench FORCE

# Property tests draw the same cases in each run. Another seed gives others.
export PROPTEST_RNG_SEED ?= 1
# `.ci/tools` and `.ci/run` install there.
INSTALLED := $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/braid
export PATH := $(PATH):$(INSTALLED)-tools/bin:$(INSTALLED)-helm/bin:$(INSTALLED)-npm/bin:$(INSTALLED)-prometheus/usr/bin

# These workspaces have lock files of their own, which a new dependency of ours makes stale.
OTHER_WORKSPACES = fuzz tests/compatibility/tikv-interop

help:
	@awk -F ':.* ## ' '/^[a-z-]+:.* ## / { printf "make %-28s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)
	@tools/suites help | grep -vE '^make (lint|docs|clippy|rustdoc|test|test-long) '

demo: ## the main workflow, end to end, on this checkout's files
	@braid=$$(tools/binary braid) && "$$braid" demo

release: ## builds target/release/braid, the binary that ships
	@tools/binary --release braid

test: ## the first tier of the Rust tests; CRATE=feature-review takes one crate, FILTER=merge the tests of both tiers with that in their name
	@tools/test $(if $(CRATE),--crate $(CRATE)) $(if $(FILTER),-- $(FILTER))

test-long: ## the second tier of the Rust tests; it takes CRATE too
	@tools/test --long $(if $(CRATE),--crate $(CRATE)) $(if $(FILTER),-- $(FILTER))

lint: ## proto/ against the last release, licences, scripts and workflows; REQUIRE_TOOLS=1 fails where a tool is missing
	@tests/repository/lint/run.sh

docs: ## builds the manual into target/site, and checks its links
	tests/repository/docs/site.sh

clippy: ## the formatting of the Rust code, the lock files, and clippy
	cargo fmt --all --check
	set -e; for folder in $(OTHER_WORKSPACES); do cargo update --quiet --workspace --locked --manifest-path $$folder/Cargo.toml; done
	tools/cargo clippy --locked --workspace --all-targets -- -D warnings

rustdoc: ## the documentation of the Rust code, for its warnings
	tools/check-docs

verify: ## what a change of the Rust code must pass: clippy, rustdoc and both tiers of the tests
	@set -e; for step in clippy rustdoc test test-long; do tools/timed $$step $(MAKE) --no-print-directory $$step CRATE= FILTER=; done

verify-all: ## the full run, which resumes after an interruption; CACHED=1 skips what has passed with the same inputs
	@tools/suites all $(if $(filter-out 0,$(CACHED)),--cached) $(if $(MINUTES),--minutes $(MINUTES)) $(JOB:%=--job %)

fix: ## formats, and applies clippy's suggestions; it builds in target/, because it changes the checkout
	set -e; for folder in $(OTHER_WORKSPACES); do cargo update --quiet --workspace --manifest-path $$folder/Cargo.toml; done
	cargo clippy --workspace --all-targets --fix --allow-dirty --allow-staged
	cargo fmt --all

clean: ## empties the build cache
	tools/cargo clean

fuzz: ## fuzzes the readers of stored bytes for SECONDS=60; needs a C++ compiler
	fuzz/run.sh $(or $(SECONDS),60)

cluster bench soak soak-cluster: FORCE
	@tools/suites run $@ $(ARGS)

test-%: FORCE
	@tools/suites run $@ $(ARGS)

bench-%: FORCE
	@tools/suites run $@ $(ARGS)

include deploy/release/release.mk
