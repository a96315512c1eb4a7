# People and CI run the same targets. `make verify` only reads, `make fix` only writes.

.PHONY: test-mount test-pages bench-pages cluster help verify verify-all fix test test-quick test-stores test-referee test-faults test-histories test-interop test-clients test-clients-access test-clients-checks bench-rights test-clients-lakefs test-clients-s3 bench bench-tree bench-txn fuzz soak demo test-clients-lakectl test-clients-spark test-clients-dev-s3 bench-gateway bench-race bench-scale bench-express bench-cluster bench-history bench-gc bench-feed bench-search bench-inline test-tikv test-tikv-go image optimized test-chart test-kubernetes chart

help:
	@echo "make verify         format, lints, tests and docs: reads only"
	@echo "make verify-all     'make verify', then the slow checks; CACHED=1 skips those that passed here with the same inputs"
	@echo "make fix            formats and applies lint suggestions: writes only"
	@echo "make test           the tests of the workspace; with cargo-nextest, each has a time limit and its time is shown"
	@echo "make test-quick     tests of each crate, without those that cross crates: for work in progress"
	@echo "make test-stores    the catalog's tests on the embedded store and on TiKV's protocol"
	@echo "make test-referee   RocksDB's tools and lakeFS's reader on range files, lakeFS's server on repositories; needs Go"
	@echo "make test-faults    200 runs of transfers on a cluster under random faults; needs Rust and a C compiler only"
	@echo "make test-histories 200 runs of clients of two nodes that die, under random faults: one order must explain all answers"
	@echo "make test-interop   the TiKV client and its test server against the published client crate"
	@echo "make test-tikv-go   the TiKV client and its test server against TiKV's client for Go; nothing without Go"
	@echo "make test-tikv PD=HOST:PORT  the same tests on a real TiKV cluster, with keys of their own, which are removed afterwards"
	@echo "make test-upgrade BEFORE=FILE  two nodes of an older program are replaced under load, and put back; needs Python"
	@echo "make test-zones     three zones in network namespaces: bytes between them, then one is cut off and lost; needs root and Python; takes BEFORE"
	@echo "make test-pages     the web pages in Chromium; needs Node.js; PICTURES=DIR saves each page in both themes and at both widths"
	@echo "make test-mount     a mount beside 'braid get', with faults and a restart; needs /dev/fuse, fuse3, rsync and Python"
	@echo "make test-clients   lakeFS's own clients, S3 clients and Spark against a started server; needs Python, apt, Java 17 and Maven"
	@echo "make test-clients-access  rights, sign-in and TLS with published clients and an OIDC issuer; needs Python and npm"
	@echo "make test-clients-checks  required checks and hooks, also beside lakeFS's server; needs Python and Go"
	@echo "make test-clients-lakefs  lakeFS's Python clients alone"
	@echo "make test-clients-lakectl  lakeFS's command line, built from its Go module; nothing without Go"
	@echo "make test-clients-s3  the S3 clients alone, and memory; MIB=10 FILES=100 LARGE_MIB=64 makes a short run"
	@echo "make test-clients-dev-s3  boto3 and awscli with directory buckets of the local S3 for tests; needs Python"
	@echo "make test-clients-spark  Spark with S3A and its committers, Delta Lake, Iceberg and DuckDB; needs Python, Java 17 and Maven"
	@echo "make test-clients-hadoop  Hadoop's contract suites, its shell, fsspec and hdfs over WebHDFS; needs Python, Java 17, Maven and OpenSSL"
	@echo "make test-clients-hadoop-spark  Spark and Delta Lake over WebHDFS; needs Python, Java 17 and Maven"
	@echo "make test-clients-python  the Python package, with fsspec's suites and libraries that use it; needs Python and OpenSSL"
	@echo "make test-clients-python-torch  its data set in PyTorch's loader; needs micromamba, and 1 GB"
	@echo "make test-clients-iceberg  Iceberg's tests for catalogs, pyiceberg, DuckDB, deltalake and a model of merges; needs Python, Java 17 and Maven"
	@echo "make test-clients-iceberg-spark  Spark with the Iceberg catalog; needs Python, Java 17 and Maven"
	@echo "make image          the container image IMAGE=$(IMAGE), by docker, podman or buildah; PROGRAM=FILE takes a program that is compiled already"
	@echo "make lint           proto/ against the releases, licences, scripts and workflows; REQUIRE_TOOLS=1 fails where a tool is missing"
	@echo "make test-lint      each check of 'make lint' on a fault that it must find"
	@echo "make dist           dist-archive and dist-chart: files of a release, with checksums, in DIST=$(DIST)"
	@echo "make dist-archive   the program and its licences; PROGRAM=FILE takes a program that is compiled already"
	@echo "make dist-chart     the packaged Helm chart; needs Helm"
	@echo "make dist-image     the container image as a file; takes the options of 'make image'"
	@echo "make dist-check TAG=vVERSION  whether all files name the version of the tag"
	@echo "make optimized      braid with link-time and profile-guided optimisation; needs llvm-profdata"
	@echo "make chart          writes what is copied into the Helm chart, and what is made from it: its table of values and the base for Kustomize; needs Helm"
	@echo "make test-chart     the Helm chart without a cluster; nothing without Helm"
	@echo "make test-kubernetes  the image and the chart on a cluster: that of KUBECONFIG, or one made for it"
	@echo "make bench          benchmarks; one 'figure NAME VALUE UNIT' a line"
	@echo "make bench-gateway  reads of data through the S3 API, beside an HTTP handler that does nothing"
	@echo "make bench-race     Braid beside lakeFS, by REST, gRPC and S3, over one object store; needs Go; OBJECTS=5000 ROUNDS=1 makes a short run"
	@echo "make bench-scale    clusters of 1, 2 and 4 nodes and workers on this machine; OBJECTS=5000 ROUNDS=1 makes a short run"
	@echo "make bench-hot-branch  merges and puts into one branch from NODES='1 2 4' with WORKERS='0 1'; BEFORE=FILE also measures an older program"
	@echo "make bench-checks   merges into one branch with a check of 200 ms, beside lakeFS; needs Go"
	@echo "make bench-overload a node at three times its capacity, and a quiet user beside that; takes BEFORE"
	@echo "make bench-cpu      the nodes' CPU time for a call, over the embedded store and over TiKV; takes BEFORE"
	@echo "make bench-durability  lag of copies from S3 Express at RATE=300 commits a second, and after a crash; takes BEFORE"
	@echo "make bench-hadoop   WebHDFS beside S3A and a real HDFS; PARTS='rename commit metadata reads memory'; needs Python, Java 17 and Maven"
	@echo "make bench-pages    pages of a million objects, a million changes and 100,000 commits beside small ones; needs Python"
	@echo "make bench-python   an epoch by the data set and from a mount, beside lakeFS's SDK and rclone; PARTS='dataset mount first-ls'; FILES=2000 OBJECTS=100000 makes a short run"
	@echo "make bench-tables   jobs that merge appends beside writers that retry, and large catalogs and tables; PARTS='jobs catalog merges'; needs Python"
	@echo "make bench-tree     benchmarks of trees of 10,000,000 entries; ENTRIES=1000000 makes a short run"
	@echo "make bench-txn      benchmarks of transactions on both backends, on a lake of 1,000,000 entries; ENTRIES=100000 makes a short run"
	@echo "make bench-express  benchmarks of a repository of 1,000 ranges in S3 Standard and in S3 Express, by their latencies; ENTRIES=1000000 makes a short run"
	@echo "make bench-cluster  benchmarks of nodes and workers as processes; ENTRIES=1000000 STAGED=100000 makes a short run"
	@echo "make bench-history  benchmarks of a history of 100,000 commits, with and without packs"
	@echo "make bench-gc       benchmarks of garbage collections over 10,000,000 objects"
	@echo "make bench-feed     benchmarks of the change feed's lag and cost"
	@echo "make bench-search   benchmarks of searches among 1,000,000 objects"
	@echo "make bench-inline   benchmarks of inline objects beside stored ones"
	@echo "make bench-rights   reads under 100 statements beside those of an administrator, among 10,000 users and 1,000 policies"
	@echo "make fuzz           fuzzes what reads stored bytes, for SECONDS=60 in all; needs Rust and a C++ compiler"
	@echo "make soak           random faults in the middle of transfers and of work on a lake, SEEDS=1000 runs of each; FIRST_SEED=n SEEDS=1 does one again"
	@echo "make soak-cluster   mixed load on two nodes for MINUTES=60, with memory and latency; PD=HOST:PORT uses a real TiKV"
	@echo "make cluster        a whole cluster on this machine, to try it: coordinators, workers, nodes and a gateway"
	@echo "make demo           the main job, end to end, on this checkout's own files"

# These workspaces have lock files of their own, which a new dependency of ours makes stale.
OTHER_WORKSPACES = fuzz tests/tikv-interop

# What `cargo clippy -- -D warnings` sets. With it, and with the features that the examples bring, `cargo doc` checks no crate again.
AS_CLIPPY = RUSTC_WORKSPACE_WRAPPER="$$(rustc --print sysroot)/bin/clippy-driver" CLIPPY_ARGS=-D__CLIPPY_HACKERY__warnings__CLIPPY_HACKERY__

verify:
	cargo fmt --all --check
	set -e; for folder in $(OTHER_WORKSPACES); do cargo update --quiet --workspace --locked --manifest-path $$folder/Cargo.toml; done
	@tests/timed clippy cargo clippy --workspace --all-targets -- -D warnings
	@tests/timed build cargo test --workspace --no-run --quiet
	@tests/timed test $(MAKE) test
	@$(AS_CLIPPY) RUSTDOC="$(CURDIR)/tests/rustdoc" RUSTDOCFLAGS="-D warnings" \
	    tests/timed docs cargo doc --workspace --lib --examples --no-deps --document-private-items

verify-all: verify
	tests/slow-checks

fix:
	set -e; for folder in $(OTHER_WORKSPACES); do cargo update --quiet --workspace --manifest-path $$folder/Cargo.toml; done
	cargo clippy --workspace --all-targets --fix --allow-dirty --allow-staged
	cargo fmt --all

NEXTEST = $(shell command -v cargo-nextest)
RUN_TESTS = $(if $(NEXTEST),cargo nextest run,cargo test) --workspace

# Property tests draw the same cases in each run. Another seed gives others.
export PROPTEST_RNG_SEED ?= 1

test:
	$(RUN_TESTS)
	$(if $(NEXTEST),cargo test --workspace --doc)

test-quick:
	$(RUN_TESTS) --lib

test-stores:
	$(RUN_TESTS) --lib -- --ignored tests::backend::

test-referee:
	tests/referee/run.sh

# These two ask for the whole workspace: its features are the ones that `make test` has built.
test-faults:
	SEEDS=$${SEEDS:-200} cargo test --workspace --lib tests::bank -- --nocapture

test-histories:
	SEEDS=$${SEEDS:-200} cargo test --workspace --test all histories::every -- --nocapture --test-threads 1

LOCAL_PROGRAMS = $(or $(CARGO_TARGET_DIR),target)/debug
RELEASE_PROGRAMS = $(or $(CARGO_TARGET_DIR),target)/release

INTEROP_TARGET = $(or $(CARGO_TARGET_DIR),$(HOME)/.cache/braid-target)/interop

test-interop:
	CARGO_TARGET_DIR=$(INTEROP_TARGET) cargo test --locked --manifest-path tests/tikv-interop/Cargo.toml

test-tikv-go:
	tests/tikv-go/run.sh

test-tikv: export BRAID_TEST_PD = $(PD)
test-tikv: export BRAID_TEST_RUN := $(shell date +%s)
test-tikv:
	@test -n "$(PD)" || { echo "name the cluster: make test-tikv PD=HOST:PORT" >&2; exit 2; }
	cargo test --workspace --lib -- --include-ignored tikv::tests::conformance:: tikv::tests::transfers:: every_test_passes_on_a_cluster
	cargo test --workspace --test all -- process::cluster:: process::demo_on_nodes:: process::workers::
	cargo test --workspace --lib -- --ignored keys_of_this_run_are_removed

test-clients-checks:
	tests/clients/checks/run.sh

test-pages:
	tests/pages/run.sh

test-mount:
	tests/clients/mount/run.sh

test-clients-access:
	tests/clients/access/run.sh

test-clients-s3:
	tests/clients/s3/run.sh

test-clients-dev-s3:
	tests/clients/dev-s3/run.sh

test-clients-spark:
	tests/clients/spark/run.sh

.PHONY: test-clients-hadoop test-clients-hadoop-spark bench-hadoop

test-clients-hadoop:
	tests/clients/hadoop/run.sh

test-clients-hadoop-spark:
	tests/clients/hadoop/spark/run.sh

.PHONY: test-clients-iceberg test-clients-iceberg-spark bench-tables

test-clients-iceberg:
	tests/clients/iceberg/run.sh

test-clients-iceberg-spark:
	tests/clients/iceberg/spark/run.sh

# Clients run against BRAID, or else against a program built for them.
BUILD_BRAID = $(if $(BRAID),@true,cargo build -p braid)

test-clients: test-clients-access test-clients-checks test-clients-lakefs test-clients-lakectl test-clients-s3 test-clients-dev-s3 test-clients-spark test-clients-hadoop test-clients-hadoop-spark test-clients-python test-clients-iceberg test-clients-iceberg-spark

.PHONY: test-clients-python test-clients-python-torch bench-python

test-clients-python:
	clients/python/tests/run.sh

test-clients-python-torch:
	$(BUILD_BRAID)
	clients/python/tests/torch.sh

test-clients-lakefs:
	$(BUILD_BRAID)
	tests/clients/run.sh

test-clients-lakectl:
	$(BUILD_BRAID)
	tests/clients/lakectl/run.sh

VERSION = $(shell sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)
IMAGE ?= localhost/braid:$(VERSION)
ENGINE ?= $(firstword $(foreach engine,docker podman buildah,$(shell command -v $(engine))))

# In the place of the stage that compiles, the program is taken from a folder. Only Docker's format has health checks.
image:
	@test -n "$(ENGINE)" || { echo "there is no docker, podman or buildah: install one, or name another with ENGINE" >&2; exit 2; }
	set -e; if [ -n "$(PROGRAM)" ]; then \
	    out=$$(mktemp -d); trap 'rm -r "$$out"' EXIT; \
	    objcopy --only-keep-debug "$(PROGRAM)" "$$out/braid.debug"; \
	    objcopy --strip-all --add-gnu-debuglink="$$out/braid.debug" "$(PROGRAM)" "$$out/braid"; \
	fi; \
	BUILDAH_FORMAT=docker $(ENGINE) build $${out:+--build-context "build=$$out"} --tag "$(IMAGE)" --file Containerfile \
	    --build-arg "VERSION=$(VERSION)" --build-arg "REVISION=$$(git rev-parse HEAD)" .

.PHONY: lint test-lint dist dist-archive dist-chart dist-image dist-check

lint:
	@tests/lint/run.sh

test-lint:
	tests/lint/faults.sh

DIST ?= target/dist
ARCHIVE_FILE = braid-$(VERSION)-linux-$(shell uname -m).tar.gz
IMAGE_FILE = braid-image-$(VERSION)-linux-$(shell uname -m).tar
checksum = cd "$(DIST)" && sha256sum $(1) >$(1).sha256

dist: dist-archive dist-chart

dist-archive:
	$(if $(PROGRAM),,cargo build --release --locked -p braid)
	mkdir -p "$(DIST)"
	deploy/release/archive "$(or $(PROGRAM),$(RELEASE_PROGRAMS)/braid)" $(VERSION) "$(DIST)/$(ARCHIVE_FILE)"
	$(call checksum,$(ARCHIVE_FILE))

dist-chart:
	@command -v helm >/dev/null || { echo "there is no helm: install it" >&2; exit 2; }
	helm package helm/braid --version $(VERSION) --app-version $(VERSION) --destination "$(DIST)"
	$(call checksum,braid-$(VERSION).tgz)

# buildah has no `save`.
dist-image: image
	mkdir -p "$(DIST)"
	rm -f "$(DIST)/$(IMAGE_FILE)"
	$(if $(findstring buildah,$(ENGINE)),$(ENGINE) push "$(IMAGE)" "docker-archive:$(DIST)/$(IMAGE_FILE):$(IMAGE)",$(ENGINE) save --output "$(DIST)/$(IMAGE_FILE)" "$(IMAGE)")
	gzip --force --no-name "$(DIST)/$(IMAGE_FILE)"
	$(call checksum,$(IMAGE_FILE).gz)

dist-check:
	@deploy/release/check "$(TAG)" $(VERSION)

optimized: export BRAID_BENCH = $(abspath $(RELEASE_PROGRAMS))/braid-bench
optimized: export TIKV_TEST_SERVER = $(abspath $(RELEASE_PROGRAMS))/examples/tikv-test-server
optimized:
	cargo build --release -p braid-bench -p braid-tikv --features braid-tikv/testing --bins --example tikv-test-server
	benches/load/optimize

chart:
	cp deploy/grafana/braid.json deploy/prometheus/braid-rules.yaml helm/braid/files/
	helm/variables > helm/braid/files/variables.txt
	helm/table
	deploy/kustomize/render

test-chart:
	tests/kubernetes/chart.sh

test-kubernetes:
	tests/kubernetes/run.sh

bench:
	ENTRIES=$${ENTRIES:-1000000} cargo bench -p braid-benches

bench-rights:
	cargo bench -p braid-benches -- rights

bench-gateway:
	cargo bench -p braid-benches -- gateway

bench-race: export BRAID = $(RELEASE_PROGRAMS)/braid
bench-race: export BRAID_BENCH = $(RELEASE_PROGRAMS)/braid-bench
bench-race:
	cargo build --release -p braid -p braid-bench
	benches/load/race

bench-scale: export BRAID = $(RELEASE_PROGRAMS)/braid
bench-scale: export BRAID_BENCH = $(RELEASE_PROGRAMS)/braid-bench
bench-scale: export TIKV_TEST_SERVER = $(RELEASE_PROGRAMS)/examples/tikv-test-server
bench-scale:
	cargo build --release -p braid -p braid-bench -p braid-tikv --features braid-tikv/testing --bins --example tikv-test-server
	benches/load/scale

.PHONY: bench-checks bench-hot-branch bench-overload bench-cpu bench-durability soak-cluster test-upgrade test-zones

# These build the programs, unless BRAID names one. The others are then in TIKV_TEST_SERVER and BRAID_BENCH.
ON_CLUSTER = $(if $(BRAID),,cargo build --release -p braid -p braid-bench -p braid-tikv --features braid-tikv/testing --bins --example tikv-test-server && \
    BRAID=$(RELEASE_PROGRAMS)/braid BRAID_BENCH=$(RELEASE_PROGRAMS)/braid-bench TIKV_TEST_SERVER=$(RELEASE_PROGRAMS)/examples/tikv-test-server) benches/cluster/run

bench-hot-branch:
	$(ON_CLUSTER) benches/cluster/hot_branch.py

bench-checks:
	LAKEFS=$$(tests/clients/build.sh lakefs) && export LAKEFS && $(ON_CLUSTER) benches/cluster/checks.py

bench-overload:
	$(ON_CLUSTER) benches/cluster/overload.py

bench-cpu:
	$(ON_CLUSTER) benches/cluster/cpu.py

bench-durability:
	$(ON_CLUSTER) benches/cluster/durability.py

# With BRAID, TiKV's protocol server is in TIKV_TEST_SERVER.
bench-pages:
	$(if $(BRAID),,cargo build --release -p braid && BRAID=$(RELEASE_PROGRAMS)/braid) benches/cluster/run benches/pages/main.py

bench-hadoop:
	$(if $(BRAID),,cargo build --release -p braid -p braid-tikv --features braid-tikv/testing --bins --example tikv-test-server && \
	    BRAID=$(RELEASE_PROGRAMS)/braid TIKV_TEST_SERVER=$(RELEASE_PROGRAMS)/examples/tikv-test-server) benches/hadoop/run $(PARTS)

bench-python:
	$(if $(BRAID),,cargo build --release -p braid && BRAID=$(RELEASE_PROGRAMS)/braid) benches/python/run $(PARTS)

bench-tables:
	$(if $(BRAID),,cargo build --release -p braid && BRAID=$(RELEASE_PROGRAMS)/braid) benches/tables/run $(PARTS)

soak-cluster:
	$(ON_CLUSTER) benches/cluster/soak.py

test-upgrade:
	@test -n "$(BEFORE)" || { echo "name the older program: make test-upgrade BEFORE=FILE" >&2; exit 2; }
	$(ON_CLUSTER) tests/upgrade/rolling.py

# With BRAID, the others are in TIKV_TEST_SERVER and BRAID_HISTORY.
test-zones:
	$(if $(BRAID),,cargo build --release -p braid -p braid-history -p braid-tikv --features braid-tikv/testing --bins --example tikv-test-server && \
	    BRAID=$(RELEASE_PROGRAMS)/braid BRAID_HISTORY=$(RELEASE_PROGRAMS)/braid-history TIKV_TEST_SERVER=$(RELEASE_PROGRAMS)/examples/tikv-test-server) tests/zones/run

bench-tree:
	cargo bench -p braid-benches --no-default-features -- tree

bench-txn:
	cargo bench -p braid-benches -- txn

bench-express:
	cargo bench -p braid-benches -- express

bench-cluster:
	ENTRIES=$${ENTRIES:-10000000} cargo bench -p braid-benches -- cluster

bench-history:
	ENTRIES=$${ENTRIES:-1000000} cargo bench -p braid-benches -- history

bench-gc:
	ENTRIES=$${ENTRIES:-10000000} cargo bench -p braid-benches -- gc

bench-feed bench-search bench-inline:
	ENTRIES=$${ENTRIES:-1000000} cargo bench -p braid-benches -- $(@:bench-%=%)

SECONDS ?= 60

fuzz:
	fuzz/run.sh $(SECONDS)

soak:
	SEEDS=$${SEEDS:-1000} cargo test --release --workspace --lib tests::bank -- --nocapture
	SEEDS=$${SEEDS:-1000} cargo test --release --workspace --test all histories::every -- --nocapture --test-threads 1

cluster: export BRAID = $(LOCAL_PROGRAMS)/braid
cluster: export TIKV_TEST_SERVER = $(LOCAL_PROGRAMS)/examples/tikv-test-server
cluster:
	cargo build -p braid -p braid-tikv --features braid-tikv/testing --bin braid --example tikv-test-server
	deploy/local/cluster

demo:
	cargo run -- demo
