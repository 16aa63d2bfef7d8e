# One image for every program of a post; the command selects the role. It has the extras for hardware
# keys, tracing and printing. Build from the repository root:
#   docker build -f docker/Dockerfile -t comity .
# `make image` also runs the short demo in it, and needs neither an engine nor a registry.
ARG PYTHON=3.14-slim-bookworm

FROM python:${PYTHON} AS build
WORKDIR /src
# plyvel has no wheel, so this stage compiles it from its hashed source, with the pinned setuptools.
# Debian keeps only the current version of a package, so a pinned one would fail after each security update.
# hadolint ignore=DL3008
RUN apt-get update -qq \
    && apt-get install -y -qq --no-install-recommends g++ libleveldb-dev \
    && rm -rf /var/lib/apt/lists/*
COPY requirements/build.txt requirements/build.txt
COPY requirements/setuptools.txt requirements/setuptools.txt
RUN python -m venv /opt/build \
    && /opt/build/bin/pip install --no-cache-dir --require-hashes -r requirements/build.txt -r requirements/setuptools.txt
COPY requirements/image.txt requirements/image.txt
RUN /opt/build/bin/pip wheel --no-cache-dir --no-build-isolation --only-binary :all: --no-binary plyvel \
        --require-hashes -r requirements/image.txt --wheel-dir /dependencies \
    && python -m venv /opt/comity \
    && /opt/comity/bin/pip install --no-cache-dir --no-index --no-deps /dependencies/*.whl \
    && rm -r /dependencies
COPY pyproject.toml README.md ./
COPY comity comity
COPY ledger ledger
COPY consensus consensus
COPY contracts contracts
COPY api api
COPY nodes nodes
COPY requirements requirements
COPY docs/examples docs/examples
COPY docker/systemd docker/systemd
COPY docker/watch/alerts.yaml docker/watch/alerts.yaml
RUN /opt/build/bin/pip wheel --no-cache-dir --no-deps --no-build-isolation --wheel-dir /wheels . \
    && /opt/comity/bin/pip install --no-cache-dir --no-deps /wheels/*.whl

FROM python:${PYTHON}
LABEL org.opencontainers.image.title="comity" \
      org.opencontainers.image.description="Validator and gateway of the Comity ledger"
# hadolint ignore=DL3008
RUN apt-get update -qq \
    && apt-get install -y -qq --no-install-recommends libleveldb1d \
    && rm -rf /var/lib/apt/lists/*
# A fixed UID and GID, so that volumes can be assigned to them and a cluster can enforce them.
RUN groupadd --gid 10001 comity \
    && useradd --uid 10001 --gid 10001 --no-create-home --shell /usr/sbin/nologin comity
# The base image has no bytecode and the root is read-only, so every start would compile the standard library again.
RUN python -c "import compileall, sysconfig; compileall.compile_dir(sysconfig.get_path('stdlib'), quiet=2)"
COPY --from=build /opt/comity /opt/comity
COPY --chmod=755 docker/run-node.sh /opt/comity/bin/run-node
COPY --chmod=755 docker/check-health.sh /opt/comity/bin/check-health
ENV PATH=/opt/comity/bin:$PATH \
    PYTHONUNBUFFERED=1 \
    PYTHONDONTWRITEBYTECODE=1
USER 10001:10001
# A node writes only to its mounted directory, so the root file system may be read-only.
VOLUME ["/network"]
WORKDIR /network
STOPSIGNAL SIGTERM
ENTRYPOINT ["comity"]
CMD ["--help"]
