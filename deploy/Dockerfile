# The container images and the packages. deploy/docs/containers.md and install.md describe them.
#
#   docker build -t shardlet -f deploy/Dockerfile .                              the image, with mongosh and the database tools
#   docker build -t shardlet:slim -f deploy/Dockerfile --target slim .           the image without them
#   docker build -f deploy/Dockerfile --target tarball --output build/release .  the tarball; also --target npm and --target deb
#
# With --platform linux/amd64 or linux/arm64, the program is cross-compiled on the machine's own processor.
# The builder without BuildKit runs all stages before its target, so the images come first, and --target full saves time.
# A checkout from Windows may have no executable bits, and that builder has no COPY --chmod, so the steps set them.

# The image from whose /usr/bin the database tools are copied. Its C library must not be newer than Debian 12's.
ARG TOOLS_IMAGE=mongo:7.0-jammy

# The builder without BuildKit does not define BUILDPLATFORM. It takes "linux" to mean the machine's own processor.
FROM --platform=${BUILDPLATFORM:-linux} mambaorg/micromamba:2.9.0 AS micromamba

# Debian 12 has S2 as a package, which saves compiling it. GCC 16 comes from conda-forge, because Debian has it only in the
# testing suite, which keeps changing.
# The layers are ordered by how rarely their files change, so that a changed source file repeats no library.
FROM --platform=${BUILDPLATFORM:-linux} debian:bookworm-slim AS libraries
WORKDIR /src
ENV PATH=/opt/gcc/bin:$PATH
COPY --from=micromamba /bin/micromamba /usr/local/bin/
# Behind a proxy that re-signs TLS connections, put its certificates into deploy/image/extra-ca.pem or into the argument.
COPY deploy/image/follow-archive.sh deploy/image/install-gcc.sh deploy/image/extra-ca.pe[m] /tmp/
ARG EXTRA_CA_CERTIFICATES=""
RUN bash /tmp/follow-archive.sh && mkdir -p /usr/local/share/ca-certificates \
  && printf '%s\n' "$EXTRA_CA_CERTIFICATES" | awk 1 - $(find /tmp -name extra-ca.pem) >/usr/local/share/ca-certificates/extra.crt \
  && (apt-get install -y --no-install-recommends ca-certificates >/tmp/log 2>&1 || (cat /tmp/log; exit 1)) \
  && bash /tmp/install-gcc.sh /opt/gcc
COPY deploy/install-packages.sh deploy/check-system.sh deploy/
COPY deploy/libraries/ deploy/libraries/
RUN chmod +x deploy/*.sh && deploy/install-packages.sh
ARG TARGETARCH
# This installs the cross compiler if the target is another processor.
RUN bash /tmp/install-gcc.sh /opt/gcc $TARGETARCH
# For example --build-arg MAKE_ARGUMENTS="JOBS=2 CFLAGS=-O1". The default equals the value that compose.yaml passes,
# because an unset argument would have a cache of its own.
ARG MAKE_ARGUMENTS=""
COPY deploy/image/build-step.sh /usr/local/bin/step
RUN bash step 'Compiling the libraries, step 1 of 3' libraries-required
# Without BuildKit, a derived stage inherits variables but no arguments.
ENV TARGETARCH=$TARGETARCH MAKE_ARGUMENTS=$MAKE_ARGUMENTS

FROM libraries AS build
COPY Makefile LICENSE ./
COPY deploy/package.json deploy/
COPY deploy/release/ deploy/release/
COPY proto/ proto/
COPY common/ common/
RUN bash step 'Compiling the shared layers, step 2 of 3' part PART=layers
COPY configsvr/ configsvr/
COPY shardd/ shardd/
COPY mongos/ mongos/
COPY deploy/mongod/ deploy/mongod/
COPY deploy/cli/ deploy/cli/
RUN bash step 'Compiling the programs, step 3 of 3' part PART=image-files

FROM build AS files
COPY deploy/image/*.sh deploy/image/
RUN bash deploy/image/assemble.sh ${TARGETARCH:-$(dpkg --print-architecture)} /image

FROM scratch AS slim
COPY --from=files /image/slim/ /image/common/ /
RUN ["/bin/bash", "-c", "/usr/local/bin/busybox --install -s /usr/bin && ln -s bash /bin/sh && /usr/lib/shardlet/image/setup.sh"]
# Each daemon writes its pid to a file with this prefix, for the health check.
ENV SHARDLET_RUN_PREFIX=/dev/shm/shardlet-daemon-
# VOLUME names /data and not /data/db. An anonymous volume on /data/db would hide that part of a volume mounted on /data.
VOLUME /data
EXPOSE 27017 27018 27019
# The check limits its own time, because it waits for a member that rebuilds indexes.
HEALTHCHECK --interval=5s --start-period=60s --timeout=168h CMD ["/usr/lib/shardlet/image/health.sh"]
ENTRYPOINT ["/usr/lib/shardlet/image/entrypoint.sh"]
CMD ["cluster"]

# mongosh is JavaScript, so only Node.js depends on the processor. Debian 12's Node.js is too old for mongosh's driver.
FROM --platform=${BUILDPLATFORM:-linux} debian:bookworm-slim AS mongosh
COPY deploy/image/follow-archive.sh deploy/image/install-mongosh.sh deploy/image/prepare-lock.cjs \
  deploy/image/package.json deploy/image/package-lock.json deploy/image/extra-ca.pe[m] /src/
ARG TARGETARCH
ARG EXTRA_CA_CERTIFICATES
RUN bash /src/install-mongosh.sh ${TARGETARCH:-$(dpkg --print-architecture)}

# The client of compose.yaml. Each run has a new container, which would forget a user's choice about telemetry and
# repeat mongosh's downloads.
FROM debian:bookworm-slim AS shell
COPY deploy/image/follow-archive.sh /tmp/
# Node.js needs this library.
RUN (bash /tmp/follow-archive.sh && apt-get install -y --no-install-recommends libatomic1) >/tmp/log 2>&1 \
  && rm -r /var/lib/apt/lists/* /tmp/log /tmp/follow-archive.sh || (cat /tmp/log; exit 1)
COPY --from=mongosh /opt/mongosh/ /opt/mongosh/
# shell.sh asks `shardlet` for the root user's credentials.
COPY --from=slim /usr/lib/shardlet/ /usr/lib/shardlet/
COPY deploy/image/shell.sh /usr/local/bin/mongosh
COPY deploy/image/read-rollback.js /opt/
RUN echo 'mongosh: {forceDisableTelemetry: true, disableGreetingMessage: true, updateURL: "", snippetIndexSourceURLs: ""}' \
  >/etc/mongosh.conf && chmod +x /usr/local/bin/mongosh
ENTRYPOINT ["/usr/local/bin/mongosh"]

# A shell with shardlet, mongosh and sqlite3, for deploy/docs/experiments.md. The settings open the live view to a
# published port.
FROM shell AS lab
COPY deploy/image/follow-archive.sh /tmp/
RUN (bash /tmp/follow-archive.sh && apt-get install -y --no-install-recommends sqlite3) >/tmp/log 2>&1 \
  && rm -r /var/lib/apt/lists/* /tmp/log /tmp/follow-archive.sh || (cat /tmp/log; exit 1)
RUN printf 'bind: 0.0.0.0\nliveViewForwarded: true\n' >/etc/shardlet.yaml && useradd --create-home shardlet
ENV PATH=/usr/lib/shardlet/bin:$PATH SHARDLET_CONFIG=/etc/shardlet.yaml
USER shardlet
WORKDIR /home/shardlet
ENTRYPOINT []
CMD ["bash"]

FROM $TOOLS_IMAGE AS tools

FROM debian:bookworm-slim AS full
COPY deploy/image/follow-archive.sh /tmp/
# The database tools need Kerberos, and Node.js needs libatomic.
# Initialization scripts that were written for MongoDB's image call the other programs.
RUN (bash /tmp/follow-archive.sh \
  && apt-get install -y --no-install-recommends ca-certificates gosu jq libatomic1 libgssapi-krb5-2 openssl procps) >/tmp/log 2>&1 \
  && rm -r /var/lib/apt/lists/* /tmp/log /tmp/follow-archive.sh || (cat /tmp/log; exit 1)
COPY --from=tools /usr/bin/mongodump /usr/bin/mongorestore /usr/bin/mongoimport /usr/bin/mongoexport /usr/bin/mongosta[t] \
  /usr/share/doc/mongodb-database-tool[s] /opt/database-tools/
COPY --from=mongosh /opt/mongosh/ /opt/mongosh/
COPY --from=files /image/common/ /
RUN /usr/lib/shardlet/image/setup.sh \
  && for name in mongosh mongo; do ln -s /usr/lib/shardlet/image/mongosh.sh /usr/local/bin/$name; done \
  && ln -s /usr/local/bin/mongosh /usr/local/bin/mongo /opt/database-tools/mongo* /usr/bin/ && mongodump --version >/dev/null
ENV SHARDLET_RUN_PREFIX=/dev/shm/shardlet-daemon-
VOLUME /data
EXPOSE 27017 27018 27019
HEALTHCHECK --interval=5s --start-period=60s --timeout=168h CMD ["/usr/lib/shardlet/image/health.sh"]
ENTRYPOINT ["/usr/lib/shardlet/image/entrypoint.sh"]
CMD ["cluster"]

# The packages contain the static program, and Debian has S2 only as a shared library.
FROM libraries AS s2
RUN bash step 'Compiling S2' libraries-s2

FROM build AS static
COPY --from=s2 /src/build/libraries/ build/libraries/
RUN bash step 'Linking the static program' static

FROM static AS documented
COPY deploy/docs/ deploy/docs/
COPY deploy/examples/ deploy/examples/
COPY deploy/compose.yaml deploy/
COPY deploy/helm/shardlet/values.yaml deploy/helm/shardlet/
COPY deploy/image/read-rollback.js deploy/image/
COPY deploy/npm/README.md deploy/npm/*.d.ts deploy/npm/

FROM documented AS tarball-files
RUN bash step 'Packing the tarball' release RELEASE=/release

FROM scratch AS tarball
COPY --from=tarball-files /release/ /

FROM documented AS deb-files
COPY deploy/package.sh deploy/
RUN bash step 'Packing the Debian package' package

FROM scratch AS deb
COPY --from=deb-files /src/build/*.deb /

FROM static AS npm-contents
COPY deploy/npm/ deploy/npm/
RUN chmod +x deploy/npm/*.sh && ARCHITECTURES=$TARGETARCH deploy/npm/prepack.sh

FROM --platform=${BUILDPLATFORM:-linux} debian:bookworm-slim AS npm-files
COPY deploy/image/follow-archive.sh /tmp/
RUN bash /tmp/follow-archive.sh && apt-get install -qq --no-install-recommends npm
COPY --from=npm-contents /src/deploy/package.json /package/
COPY --from=npm-contents /src/deploy/npm/ /package/npm/
RUN cd /package && npm pkg delete scripts && npm pack --silent

FROM scratch AS npm
COPY --from=npm-files /package/*.tgz /

# The last stage is the default.
FROM full
