# An image with all parts of Baton; the arguments say which of them runs. In a checkout:
#
#   npm ci && npm run packages -- --format deb
#   docker build -t baton-ha -f deploy/container/Dockerfile packages/cli/dist/packages
FROM debian:bookworm-slim

# Set this if the folder has the packages of several releases.
ARG VERSION=*
# Set by docker and podman: amd64 or arm64.
ARG TARGETARCH

# The package is copied, because Podman's cache does not notice that a mounted file has changed.
COPY baton-ha_${VERSION}_${TARGETARCH}.deb /packages/

# A controller can see its NameNode's process only if both run as the same user. The chart runs
# both as user 1000. Kerberos needs the system's library.
RUN groupadd --gid 1000 hadoop \
 && useradd --uid 1000 --gid hadoop --home-dir /var/lib/hadoop --shell /usr/sbin/nologin hadoop \
 && apt-get update \
 && apt-get install --yes --no-install-recommends curl libgssapi-krb5-2 tini /packages/*.deb \
 && rm -rf /packages /var/lib/apt/lists/* \
 && cp /usr/lib/baton-ha/deploy/container/zoo.cfg /etc/baton/zoo.cfg \
 && mkdir -p /var/lib/hadoop /etc/hadoop/conf \
 && chown hadoop:hadoop /var/lib/baton-server /var/lib/hadoop

# A number, so that Kubernetes can tell that it is not root.
USER 1000:1000
VOLUME ["/var/lib/baton-server", "/var/lib/hadoop"]

# Coordination server: clients, followers, elections, metrics. JournalNode: edits, metrics.
# Controller: other controllers, metrics.
EXPOSE 2181 2888 3888 7000 8485 8480 8019 9872

# Checks any part that runs in this container. Kubernetes uses its own probes instead.
HEALTHCHECK --start-period=60s --interval=10s --timeout=5s \
  CMD curl -fs localhost:7000/health/ready || curl -fs localhost:8480/health/ready \
      || curl -fs localhost:9872/health/ready || exit 1

# tini forwards signals, and reaps processes that a fencing script leaves behind.
ENTRYPOINT ["tini", "-s", "--", "baton"]
CMD ["server", "/etc/baton/zoo.cfg"]
