# The image, the chart and the files of a release. The Makefile at the root includes this one.

.PHONY: image image-bench chart dist dist-archive dist-wheel dist-chart dist-image dist-check optimized

VERSION = $(shell sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)
IMAGE ?= localhost/braid:$(VERSION)
BENCH_IMAGE ?= localhost/braid-bench:$(VERSION)
ENGINE ?= $(firstword $(foreach engine,docker podman buildah,$(shell command -v $(engine))))
require_engine = test -n "$(ENGINE)" || { echo "there is no docker, podman or buildah: install one, or name another with ENGINE" >&2; exit 2; }

# In the place of the stage that compiles, the program is taken from a folder. Only Docker's format has health checks.
image: ## the container image IMAGE, by docker, podman or buildah; PROGRAM=FILE takes a binary that is built already
	@$(require_engine)
	set -e; if [ -n "$(PROGRAM)" ]; then \
	    out=$$(mktemp -d); trap 'rm -r "$$out"' EXIT; \
	    objcopy --only-keep-debug "$(PROGRAM)" "$$out/braid.debug"; \
	    objcopy --strip-all --add-gnu-debuglink="$$out/braid.debug" "$(PROGRAM)" "$$out/braid"; \
	fi; \
	BUILDAH_FORMAT=docker $(ENGINE) build $${out:+--build-context "build=$$out"} --tag "$(IMAGE)" --file Containerfile \
	    --build-arg "VERSION=$(VERSION)" --build-arg "REVISION=$$(git rev-parse HEAD)" .

image-bench: ## the container image BENCH_IMAGE, with the load generator
	@$(require_engine)
	$(ENGINE) build --target bench --tag "$(BENCH_IMAGE)" --file Containerfile .

DIST ?= target/dist
ARCHIVE_FILE = braid-$(VERSION)-linux-$(shell uname -m).tar.gz
IMAGE_FILE = braid-image-$(VERSION)-linux-$(shell uname -m).tar
checksum = cd "$(DIST)" && sha256sum $(1) >$(1).sha256

dist: dist-archive dist-wheel dist-chart ## the files of a release, with checksums, in the folder DIST

dist-archive: ## the binary and its licences; takes PROGRAM=FILE
	mkdir -p "$(DIST)"
	binary="$(or $(PROGRAM),$$(tools/binary --release braid))" && deploy/release/archive "$$binary" $(VERSION) "$(DIST)/$(ARCHIVE_FILE)"
	$(call checksum,$(ARCHIVE_FILE))

dist-wheel: dist-archive ## that archive, and its binary as a wheel for pip; takes PROGRAM=FILE
	wheel=$$(deploy/release/wheel "$(DIST)/$(ARCHIVE_FILE)" $(VERSION) "$(DIST)") && $(call checksum,"$$wheel")

dist-chart: ## the packaged Helm charts
	@command -v helm >/dev/null || { echo "there is no helm: install it" >&2; exit 2; }
	helm package helm/braid helm/braid-csi --version $(VERSION) --app-version $(VERSION) --destination "$(DIST)"
	$(call checksum,braid-$(VERSION).tgz)
	$(call checksum,braid-csi-$(VERSION).tgz)

# buildah has no `save`.
dist-image: image ## the container image as a file; takes the options of 'make image'
	mkdir -p "$(DIST)"
	rm -f "$(DIST)/$(IMAGE_FILE)"
	$(if $(findstring buildah,$(ENGINE)),$(ENGINE) push "$(IMAGE)" "docker-archive:$(DIST)/$(IMAGE_FILE):$(IMAGE)",$(ENGINE) save --output "$(DIST)/$(IMAGE_FILE)" "$(IMAGE)")
	gzip --force --no-name "$(DIST)/$(IMAGE_FILE)"
	$(call checksum,$(IMAGE_FILE).gz)

dist-check: ## checks that all files name the version of TAG=vVERSION
	@deploy/release/check "$(TAG)" $(VERSION)

optimized: ## the binary with link-time and profile-guided optimisation; needs llvm-profdata
	benches/load/optimize

chart: ## writes the files that are copied into the Helm chart or made from it
	cp deploy/grafana/braid.json deploy/prometheus/braid-rules.yaml helm/braid/files/
	helm/variables > helm/braid/files/variables.txt
	helm/table
	deploy/kustomize/render
