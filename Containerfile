# The image of all servers. `make image` builds it; --target debug --output DIR gives its debug information.

FROM docker.io/library/rust:1.100-bookworm AS build
WORKDIR /src
ENV CARGO_PROFILE_RELEASE_DEBUG=line-tables-only CARGO_PROFILE_RELEASE_STRIP=none
COPY . .
RUN --mount=type=cache,target=/usr/local/cargo/registry --mount=type=cache,target=/src/target \
    cargo build --release --locked --package braid && \
    objcopy --only-keep-debug target/release/braid /braid.debug && \
    objcopy --strip-all --add-gnu-debuglink=/braid.debug target/release/braid /braid

FROM scratch AS debug
COPY --from=build /braid.debug /

# The load generator has an image of its own, which `make image-bench` builds.
FROM docker.io/library/rust:1.100-bookworm AS build-bench
WORKDIR /src
COPY . .
RUN --mount=type=cache,target=/usr/local/cargo/registry --mount=type=cache,target=/src/target \
    cargo build --release --locked --package braid --package braid-bench --bin braid-bench && \
    cp target/release/braid-bench /braid-bench

# The C library and certificates; no shell.
FROM gcr.io/distroless/cc-debian12:nonroot AS base

FROM base AS bench
COPY --from=build-bench /braid-bench /usr/bin/braid-bench
USER 65532:65532
WORKDIR /tmp
ENTRYPOINT ["/usr/bin/braid-bench"]

FROM base
ARG VERSION=dev
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Braid" \
      org.opencontainers.image.description="Versions the files in an S3 bucket as Git versions source code" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION"
COPY --from=build /braid /usr/bin/braid
USER 65532:65532
WORKDIR /tmp
EXPOSE 8000 8001 8002
HEALTHCHECK --interval=10s --timeout=6s --start-period=60s CMD ["/usr/bin/braid", "health"]
ENTRYPOINT ["/usr/bin/braid"]
