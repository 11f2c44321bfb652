# The manual is docs/operating/kubernetes.md. The chart only references secrets, so an upgrade cannot regenerate one.

image:
  repository: ""          # required: your copy of the image
  tag: ""                 # default: the chart's appVersion
  pullSecrets: []         # such as [{ name: registry }]

replicas: 3               # drain the last broker before you lower this; 0 stops the cluster
seeds: 3                  # 3 or 5: the first pods are the metadata voters; do not change after installation
clusterSecret: ""         # a secret with the key cluster.secret; default: the release name
clusterDomain: cluster.local

storage:                  # immutable after installation; to grow a volume, edit its PersistentVolumeClaim
  size: 100Gi
  className: ""           # default: the cluster's default class

resources:                # no CPU limit, because throttling delays Raft heartbeats
  requests: { cpu: 1, memory: 2Gi }
  limits: { memory: 2Gi }

antiAffinity: required    # one broker per node; "preferred" lets brokers share a node
zoneSpread: ScheduleAnyway  # DoNotSchedule enforces an even spread, and needs zone labels on the nodes
nodeSelector: {}
tolerations: []
podAnnotations: {}
podLabels: {}
serviceAccountName: ""    # an existing service account, for the object store's role or identity

tls:
  secret: ""              # a secret with tls.crt, tls.key and ca.crt; enables TLS on every port
sasl:
  secret: ""              # a secret with admin.password and metrics.token; enables SCRAM and ACLs; requires TLS
objectStore:
  secret: ""              # a secret that is mounted at /run/secrets/object-store, for the files of config.tiering

external:                 # a listener for clients outside Kubernetes, with one Service per broker; requires SASL
  host: ""                # the advertised host, such as "kafka-{node.id}.example.com"; enables the listener
  type: LoadBalancer      # on port 9094; or NodePort
  firstNodePort: 30090    # a multiple of 10; broker N uses this port + N
  annotations: {}         # for each Service; {node.id} is replaced

networkPolicy:
  enabled: true
  clients:                # may reach the Kafka port and the schema registry
    - podSelector: {}
  scrapers:               # may reach the admin port
    - namespaceSelector:
        matchLabels: { kubernetes.io/metadata.name: monitoring }

podMonitor:               # for the Prometheus Operator
  enabled: false
  labels: {}

config:                   # merged into broker.yaml (docs/reference/configuration.md)
  autoCreateTopics: false
  topicDefaults: { default.replication.factor: 3, min.insync.replicas: 2 }
  # schemaRegistry: { port: 8081 }   # enables the registry, and adds its port to the Services and the NetworkPolicy
