# An application and a replica set of three members in one container. README.md has the commands.
services:
  mongo:
    image: shardlet:slim
    pull_policy: never
    build: {context: ../../.., dockerfile: deploy/Dockerfile, target: slim}
    environment:
      SHARDS: 0
    ports:
      # Only clients on the host need these ports. Each port must have the same number on both sides.
      - 127.0.0.1:27017-27019:27017-27019
      # Docker chooses a free port for the live view, unless PAGE_PORT is set.
      - 127.0.0.1:${PAGE_PORT:-}:27020
    volumes: ["data:/data/db"]

  # Replace this service with your application. The shell's image serves here because it contains Node.js and its driver.
  app:
    image: shardlet:shell
    pull_policy: never
    build: {context: ../../.., dockerfile: deploy/Dockerfile, target: shell}
    entrypoint: [/opt/mongosh/node, /app.js]
    volumes: ["./app.js:/app.js:ro"]
    environment:
      # The first address suffices, unless that member is down when the application starts.
      MONGODB_URI: mongodb://mongo:27017,mongo:27018,mongo:27019/
      NODE_PATH: /opt/mongosh/node_modules
    depends_on:
      mongo: {condition: service_healthy}

volumes:
  data:
