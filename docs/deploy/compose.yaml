# Three brokers on one machine, with the image of docs/operating/installing.md:
#   docker compose -f docs/deploy/compose.yaml up --wait
# Clients on the host bootstrap from localhost:19092, 29092 or 39092, and those in this project's containers from raftlog-1:9092.
# The console is at http://localhost:9641. Authentication is off, so ports are published on loopback only.
name: raftlog

x-broker: &broker
  image: raftlog:0.5.0
  restart: unless-stopped
  # A broker transfers its leaderships and drains, which takes at most 15 s.
  stop_grace_period: 20s
  healthcheck:
    test: [CMD, curl, -sf, "http://localhost:9644/readyz"]
    interval: 2s
    start_period: 60s

x-environment: &environment
  CLUSTER_ID: cmFmdGxvZy1jb21wb3NlZA
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@raftlog-1:9093,2@raftlog-2:9093,3@raftlog-3:9093
  KAFKA_LISTENERS: CONTAINERS://:9092,HOST://:9094,CONTROLLER://:9093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTAINERS:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  RAFTLOG__ADMIN__ADDRESS: "::"
  RAFTLOG__ADMIN__INSECURE: "true"
  RAFTLOG__ADMIN__ANONYMOUS: "true"

services:
  raftlog-1:
    <<: *broker
    environment:
      <<: *environment
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: CONTAINERS://raftlog-1:9092,HOST://localhost:19092
    ports: ["127.0.0.1:19092:9094", "127.0.0.1:9641:9644"]
    volumes: ["data-1:/var/lib/raftlog"]
  raftlog-2:
    <<: *broker
    environment:
      <<: *environment
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: CONTAINERS://raftlog-2:9092,HOST://localhost:29092
    ports: ["127.0.0.1:29092:9094", "127.0.0.1:9642:9644"]
    volumes: ["data-2:/var/lib/raftlog"]
  raftlog-3:
    <<: *broker
    environment:
      <<: *environment
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: CONTAINERS://raftlog-3:9092,HOST://localhost:39092
    ports: ["127.0.0.1:39092:9094", "127.0.0.1:9643:9644"]
    volumes: ["data-3:/var/lib/raftlog"]

volumes:
  data-1:
  data-2:
  data-3:
