# A whole cluster in one container, or each of its daemons in one:
#
#   docker build -t shardlet -f deploy/Dockerfile .
#   docker run --rm -p 27017:27017 shardlet            mongodb://127.0.0.1:27017/;  -e SHARDS=3 -e MEMBERS=3: a larger one
#     -e MONGO_INITDB_ROOT_USERNAME=NAME -e MONGO_INITDB_ROOT_PASSWORD=SECRET: with access control, and this user
#     -e SHARDLET_SHARD_ALL=true -e SHARDLET_CHAOS=true: options of `shardlet up`; docs/reference/cli.md lists the variables
#   docker run --rm shardlet mongos --help             compose.yaml has a command for each daemon
#
# The build stage makes the Debian package, which brings the libraries that it needs from the same Debian.
FROM debian:bookworm-slim AS build
WORKDIR /src
COPY deploy/install-packages.sh deploy/
RUN deploy/install-packages.sh
COPY . .
RUN make -j"$(nproc)" BUILD=/build CFLAGS=-O2 all && make BUILD=/build CFLAGS=-O2 package

FROM debian:bookworm-slim
COPY --from=build /build/shardlet_*.deb /
RUN apt-get update -q && apt-get install -q -y --no-install-recommends /shardlet_*.deb \
  && rm -rf /shardlet_*.deb /var/lib/apt/lists/* && mkdir -m 1777 /data
ENV PATH=/usr/lib/shardlet/bin:$PATH
# Any other user does as well, if it may write to what is mounted on /data (--user 1234).
USER 10001:10001
VOLUME /data
WORKDIR /data
EXPOSE 27017 27018 27019
# Of the whole cluster; a container with one daemon says for itself how it is.
HEALTHCHECK --interval=5s --timeout=10s --start-period=60s \
  CMD ["sh", "-c", "[ \"$(cat /proc/1/comm)\" != shardlet ] || shardlet status --data /data"]
CMD ["sh", "-c", "exec shardlet up --bind 0.0.0.0 --liveViewForwarded --data /data ${SHARDS:+--shards $SHARDS} ${MEMBERS:+--members $MEMBERS} \
  $(env | grep -qE '^MONGO_INITDB_ROOT_[A-Z_]+=.' && echo --auth)"]
