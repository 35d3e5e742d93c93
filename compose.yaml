# Three nodes on one host, for trying out:
#
#   docker compose up --build --wait
#   redis-cli -p 7001 set greeting hello && redis-cli -p 7003 get greeting
#   docker compose exec node1 synchrodb-cli cluster status
#   grpcurl -plaintext localhost:7100 list   # the same keys by gRPC: docs/grpc.md
#   docker compose kill node1                # the others go on; `docker compose up -d node1` brings it back
#   docker compose down --volumes            # --volumes deletes the data
#
# This file turns protected mode off, and publishes the ports on this host's loopback only. Before you
# publish them elsewhere, export both SYNCHRODB_REQUIREPASS (for clients) and SYNCHRODB_CLUSTER_SECRET
# (for the nodes), or put them into a file .env. The services take them from there.

# node1 builds the image for all services. It is never taken from a registry.
x-service: &service
  image: synchrodb
  pull_policy: never
  restart: unless-stopped

x-node: &node
  <<: *service
  # Leadership is handed over and what is under way is answered before a node stops.
  stop_grace_period: 15s

x-environment: &environment
  SYNCHRODB_INITIAL_CLUSTER: 1=node1:17379,2=node2:17379,3=node3:17379
  SYNCHRODB_PROTECTED_MODE: "no"
  SYNCHRODB_REQUIREPASS: ${SYNCHRODB_REQUIREPASS:-}
  SYNCHRODB_CLUSTER_SECRET: ${SYNCHRODB_CLUSTER_SECRET:-}

services:
  node1:
    <<: *node
    build: .
    environment: {<<: *environment, SYNCHRODB_NODE_ID: "1"}
    ports: ["127.0.0.1:7001:7379", "127.0.0.1:27001:27379"]
    volumes: ["node1:/data"]
  node2:
    <<: *node
    environment: {<<: *environment, SYNCHRODB_NODE_ID: "2"}
    ports: ["127.0.0.1:7002:7379", "127.0.0.1:27002:27379"]
    volumes: ["node2:/data"]
  node3:
    <<: *node
    environment: {<<: *environment, SYNCHRODB_NODE_ID: "3"}
    ports: ["127.0.0.1:7003:7379", "127.0.0.1:27003:27379"]
    volumes: ["node3:/data"]

  grpc:
    <<: *service
    command: synchrodb-grpc
    environment:
      SYNCHRODB_GRPC_NODES: node1:17379,node2:17379,node3:17379
      SYNCHRODB_GRPC_BIND: 0.0.0.0
      SYNCHRODB_GRPC_PROTECTED_MODE: "no"
      SYNCHRODB_GRPC_REQUIREPASS: ${SYNCHRODB_REQUIREPASS:-}
    ports: ["127.0.0.1:7100:7479", "127.0.0.1:27100:27479"]
    healthcheck:
      test: python3 -c 'import urllib.request as r; r.urlopen("http://127.0.0.1:27479/readyz")'
      interval: 5s
      timeout: 5s
      start_period: 30s

volumes:
  node1:
  node2:
  node3:
