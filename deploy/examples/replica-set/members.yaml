# An application and a replica set with one container for each member. README.md has the commands.
# The members report the names m1, m2 and m3, which only the containers of this file can resolve.
# The containers have the same names, because shardlet uses the host names in the Docker commands that it suggests.
x-member: &member
  image: shardlet:slim
  pull_policy: never
  command: --replSet rs0 --port 27017 --initiate m1:27017,m2:27017,m3:27017
  restart: unless-stopped # after the live view's "Kill", but not after `docker kill`
  environment:
    FAULTS: 1 # allows commands such as `shardlet lag`

services:
  m1:
    <<: *member
    build: {context: ../../.., dockerfile: deploy/Dockerfile, target: slim}
    hostname: m1
    container_name: m1
    volumes: ["m1:/data/db"]

  m2:
    <<: *member
    hostname: m2
    container_name: m2
    volumes: ["m2:/data/db"]

  m3:
    <<: *member
    hostname: m3
    container_name: m3
    volumes: ["m3:/data/db"]

  # The live view. `docker compose logs page` prints the events of `shardlet watch`.
  page:
    image: shardlet:slim
    pull_policy: never
    command: shardlet watch --uri mongodb://m1:27017,m2:27017,m3:27017/ --page 27020 --liveViewForwarded
    ports: ["127.0.0.1:${PAGE_PORT:-}:27020"] # Docker chooses a free port, unless PAGE_PORT is set
    healthcheck: {disable: true} # the image's check expects a daemon
    depends_on:
      m1: {condition: service_healthy}
      m2: {condition: service_healthy}
      m3: {condition: service_healthy}

  # Replace this service with your application. The shell's image serves here because it contains Node.js and its driver.
  app:
    image: shardlet:shell
    pull_policy: never
    build: {context: ../../.., dockerfile: deploy/Dockerfile, target: shell}
    entrypoint: [/opt/mongosh/node, /app.js]
    volumes: ["./app.js:/app.js:ro"]
    environment:
      MONGODB_URI: mongodb://m1:27017,m2:27017,m3:27017/?replicaSet=rs0
      NODE_PATH: /opt/mongosh/node_modules
    depends_on:
      m1: {condition: service_healthy}
      m2: {condition: service_healthy}
      m3: {condition: service_healthy}

volumes:
  m1:
  m2:
  m3:
