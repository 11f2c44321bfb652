apiVersion: v2
name: raftlog
description: A cluster of RaftLog brokers, compatible with Kafka clients.
version: 0.5.0
appVersion: "0.5.0"
# The node id comes from the pod-index label, which Kubernetes 1.28 added.
kubeVersion: ">=1.28.0-0"
