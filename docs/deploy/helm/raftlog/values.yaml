# The manual is docs/operating/kubernetes.md. The chart generates no credentials, so an upgrade cannot replace one.

fullnameOverride: ""      # the name of the StatefulSet and the bootstrap Service; default: the release name; do not change after installation
skipChecks: []            # the names of checks to disable; see "Checks" in the manual

image:
  repository: ""          # required: your copy of the image
  tag: ""                 # default: the chart's appVersion
  pullSecrets: []         # such as [{ name: registry }]

holdFormatLevel: true     # keeps a downgrade possible after an upgrade

replicas: 3               # the number of brokers; 0 stops the cluster too
stopped: false            # true stops all pods, and keeps the volumes and Services
drainedBrokers: []        # the ids that you have drained; required to lower replicas
# After this time, a terminating broker stops even if partitions go offline; 0: no limit. Karpenter ignores the disruption
# budget of a pod whose grace period exceeds its node's, which is 24 hours in EKS Auto Mode.
safeRestartTimeoutSeconds: 43200
seeds: 3                  # 3 or 5: the first pods are the metadata voters; do not change after installation
clusterSecret: ""         # a secret with the key cluster.secret; default: the name of the StatefulSet
clusterDomain: cluster.local

storage:                  # to change it after installation, see "Grow the volumes" in the manual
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
priorityClassName: ""
runAsUser: 1000           # also the fsGroup; "assigned" leaves both to the platform, as OpenShift requires
extraEnv: []              # Kubernetes EnvVar objects
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []

serviceAccount:           # for the object store's role or identity
  create: false
  name: ""                # default with create: the name of the StatefulSet
  annotations: {}         # with create, such as eks.amazonaws.com/role-arn

tls:
  secret: ""              # a secret with tls.crt, tls.key and ca.crt; enables TLS on every port
  clientCaSecret: ""      # a secret with ca.crt, the CA of client certificates, for listeners with tls.clientAuth
sasl:
  secret: ""              # a secret with admin.password and metrics.token; enables SCRAM and ACLs; requires TLS
objectStore:
  secret: ""              # a secret that is mounted at /run/secrets/object-store, for the files of config.tiering
  keys: {}                # the secret's key for each of accessKey, secretKey, sasToken and ca that you use

listeners: {}             # by name: security, tls and sasl as in broker.yaml. "external" is port 9092, and "public" is port 9094.
                          # Another name adds a listener for clients inside Kubernetes, and needs a port.

external:                 # a listener for clients outside Kubernetes, with one Service per broker; requires SASL
  host: ""                # the advertised host, such as "kafka-{node.id}.example.com"; enables the listener
  type: LoadBalancer      # on port 9094; or NodePort
  firstNodePort: 30090    # a multiple of 10; broker N uses this port + N
  annotations: {}         # for each Service; {node.id} is replaced

networkPolicy:
  enabled: true
  clients:                # may reach the Kafka ports and the schema registry
    - podSelector: {}
  scrapers:               # may reach the admin port
    - namespaceSelector:
        matchLabels: { kubernetes.io/metadata.name: monitoring }

podMonitor:               # for the Prometheus Operator
  enabled: false
  labels: {}

config:                   # merged into broker.yaml (docs/reference/configuration.md); a null does not remove a key that the chart generates
  autoCreateTopics: false
  topicDefaults: { default.replication.factor: 3, min.insync.replicas: 2 }
  # schemaRegistry: { port: 8081 }   # enables the registry, and adds its port to the Services and the NetworkPolicy
