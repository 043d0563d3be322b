#!/bin/sh
# Starts the service with this script's arguments, and fails unless it keeps its limits. README.md shows how to run it.
set -e

: >service.log
node service.js "$@" >service.log 2>&1 &
service=$!
trap 'kill $service' EXIT
until grep -q running service.log; do kill -0 $service; sleep 0.2; done

shardlet watch --limit checkout:wait=3s,silence=20s --report day.html --report day.xml --report day.json -- sh game-day.sh
