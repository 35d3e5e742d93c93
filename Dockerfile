# docker build -t synchrodb .
# docker run --rm -p 7379:7379 -e SYNCHRODB_REQUIREPASS=SECRET synchrodb  # redis-cli -p 7379 -a SECRET
# docker run --rm synchrodb synchrodb-sim campaign --seeds 0..300 --jobs 2
# docker run --rm -it synchrodb python3                       # import synchrodb
# docker run --rm -p 127.0.0.1:8888:8888 synchrodb jupyter notebook --ip=0.0.0.0 notebooks
# docker run --rm synchrodb synchrodb-grpc --help              # for gRPC clients: see docs/grpc.md
# docker compose up                                           # three nodes: see compose.yaml

FROM gcc:16-trixie AS build
SHELL ["/bin/bash", "-o", "pipefail", "-c"]
WORKDIR /synchrodb
# CMake 4.4 is among Debian 13's backports.
RUN apt-get -q update \
    && apt-get indextargets --format 'deb $(REPO_URI) trixie-backports main' 'Codename: trixie' \
       | sort -u >/etc/apt/sources.list.d/backports.list \
    && apt-get -q update \
    && apt-get -q install -y --no-install-recommends cmake/trixie-backports
# Apart from the sources, so that an edit does not install again.
COPY .ci/setup .ci/install .ci/packages .ci/optional .ci/
RUN .ci/setup build wheel && rm -rf /var/lib/apt/lists/*
COPY . .
RUN cmake --preset release -DSYNCHRODB_TESTS=OFF \
    && cmake --build --preset release --target binaries
# The wheel has the programs, and every shared library that they need. What it puts beside it to start
# them by name gives way to links: a program then starts without Python.
RUN python3 -m pip install . --no-deps --no-build-isolation --break-system-packages --root /image \
    && cd /image/usr/local/bin \
    && ln -sf ../lib/python3*/dist-packages/synchrodb/bin/* .

FROM debian:13-slim
COPY .ci/setup .ci/install .ci/packages .ci/optional /tmp/synchrodb/.ci/
RUN /tmp/synchrodb/.ci/setup notebooks && rm -rf /tmp/synchrodb /var/lib/apt/lists/*
RUN useradd --create-home --uid 1000 synchrodb \
    && install --directory --owner synchrodb --group synchrodb /data
COPY --from=build /image/ /
COPY packaging/container_health.py /usr/local/bin/
COPY --chown=synchrodb notebooks /home/synchrodb/notebooks
USER synchrodb
WORKDIR /home/synchrodb
VOLUME /data

# Any option of the server can be set like these (synchrodb-server --help); flags go before them.
# A container's loopback is nobody else's, so the server listens on all of the container's addresses.
# Protected mode refuses whoever comes from outside the container, until one of these opens it:
#   SYNCHRODB_REQUIREPASS        for clients and administrators
#   SYNCHRODB_CLUSTER_SECRET     for the nodes in other containers, and administrators
#   SYNCHRODB_PROTECTED_MODE=no  for everybody who reaches a port; publish those on 127.0.0.1 only
ENV SYNCHRODB_DIR=/data SYNCHRODB_BIND=0.0.0.0
# Redis clients; RPC of nodes and administrators; /metrics, /healthz and /readyz.
EXPOSE 7379 17379 27379
# Healthy: this node's /readyz says so, at whichever port it has.
HEALTHCHECK --interval=5s --timeout=5s --start-period=30s CMD ["container_health.py"]
CMD ["synchrodb-server"]
