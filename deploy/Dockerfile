# The container image and the release tarball. deploy/docs/install.md describes both.
#
#   docker build -t shardlet -f deploy/Dockerfile .                              the image, with mongosh
#   docker build -t shardlet:slim -f deploy/Dockerfile --target slim .           the image without mongosh
#   docker build -f deploy/Dockerfile --target tarball --output build/release .  the tarball for this processor
#
# With --platform linux/amd64 or linux/arm64, the program is cross-compiled on the machine's own processor.

# The builder without BuildKit does not define BUILDPLATFORM. It takes "linux" to mean the machine's own processor.
FROM --platform=${BUILDPLATFORM:-linux} debian:bookworm-slim AS build
ARG TARGETARCH
WORKDIR /src
COPY deploy/install-packages.sh deploy/check-system.sh deploy/
COPY deploy/libraries/packages.txt deploy/libraries/
RUN deploy/install-packages.sh
COPY . .
# For example --build-arg MAKE_ARGUMENTS="JOBS=2 CFLAGS=-O1".
ARG MAKE_ARGUMENTS
RUN architecture=${TARGETARCH:-$(dpkg --print-architecture)} \
  && make release ARCHITECTURES=$architecture RELEASE=/release $MAKE_ARGUMENTS \
  && deploy/image/assemble.sh /release/*.tar.gz $architecture /image

FROM scratch AS tarball
COPY --from=build /release/ /

FROM scratch AS slim
COPY --from=build /image/slim/ /
COPY --from=build /image/common/ /
RUN ["/bin/bash", "-c", "/usr/local/bin/busybox --install -s /usr/bin && ln -s bash /bin/sh && /usr/lib/shardlet/image/setup.sh"]
# VOLUME names /data and not /data/db. An anonymous volume on /data/db would hide that part of a volume mounted on /data.
VOLUME /data
WORKDIR /data
EXPOSE 27017 27018 27019
HEALTHCHECK --interval=5s --timeout=10s --start-period=60s CMD ["/usr/lib/shardlet/image/health.sh"]
ENTRYPOINT ["/usr/lib/shardlet/image/entrypoint.sh"]
CMD ["cluster"]

# mongosh is JavaScript, so only Node.js depends on the processor. Debian 12's Node.js is too old for mongosh's driver.
FROM --platform=${BUILDPLATFORM:-linux} debian:bookworm-slim AS mongosh
RUN apt-get update -q && apt-get install -q -y --no-install-recommends npm ca-certificates >/dev/null
WORKDIR /opt/mongosh
COPY deploy/image/package.json deploy/image/package-lock.json ./
ARG TARGETARCH
# Behind a proxy that re-signs TLS connections: --build-arg EXTRA_CA_CERTIFICATES="$(cat proxy-ca.pem)".
ARG EXTRA_CA_CERTIFICATES
# --force installs Node.js for both processors, so that the lock file verifies either.
RUN printf '%s\n' "$EXTRA_CA_CERTIFICATES" >/tmp/extra.pem \
  && NODE_EXTRA_CA_CERTS=/tmp/extra.pem npm ci --force --omit=optional --ignore-scripts --no-bin-links --no-audit --loglevel=error \
  && node=node_modules/node-linux-$(echo ${TARGETARCH:-$(dpkg --print-architecture)} | sed s/amd64/x64/) \
  && mv $node/bin/node node && mv $node/LICENSE node.LICENSE && rm -r node_modules/node-linux-*

FROM debian:bookworm-slim AS full
COPY --from=mongosh /opt/mongosh/ /opt/mongosh/
COPY --from=mongosh /etc/ssl/certs/ca-certificates.crt /usr/lib/ssl/cert.pem
COPY --from=build /image/common/ /
RUN /usr/lib/shardlet/image/setup.sh \
  && for name in mongosh mongo; do ln -s /usr/lib/shardlet/image/mongosh.sh /usr/local/bin/$name; done
VOLUME /data
WORKDIR /data
EXPOSE 27017 27018 27019
HEALTHCHECK --interval=5s --timeout=10s --start-period=60s CMD ["/usr/lib/shardlet/image/health.sh"]
ENTRYPOINT ["/usr/lib/shardlet/image/entrypoint.sh"]
CMD ["cluster"]
