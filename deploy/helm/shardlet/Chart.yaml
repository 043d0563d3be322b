apiVersion: v2
name: shardlet
description: A MongoDB-compatible sharded cluster or replica set, with one pod for each daemon
type: application
version: 0.1.0
