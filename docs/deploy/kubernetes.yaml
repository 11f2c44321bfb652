# Three brokers on Kubernetes 1.28 or later. Push the image of docs/operating/installing.md to your registry, and create the secret that the brokers share:
#   kubectl create secret generic raftlog --from-literal=cluster.secret="$(openssl rand -hex 32)"
# docs/operating/kubernetes.md covers scaling, stopping, and the Helm chart for TLS, SASL and external clients.

# The name ends with a checksum of broker.yaml, so each pod keeps the configuration that it was created with, also after a rollback.
# To change the configuration, also change this name and the StatefulSet's volume.
apiVersion: v1
kind: ConfigMap
metadata:
  name: raftlog-config-2dbf826069
  labels: { app.kubernetes.io/name: raftlog, app.kubernetes.io/instance: raftlog, app.kubernetes.io/component: broker }
immutable: true
data:
  broker.yaml: |
    node:
      dataDir: /var/lib/raftlog/data
    cluster:
      secretFile: /run/secrets/raftlog/cluster.secret
      # Keeps a downgrade possible after an upgrade.
      holdFormatLevel: true
      listener: { address: "::", advertised: "raftlog-{node.id}.raftlog-brokers:9093" }
      seeds:
        - { id: 0, address: raftlog-0.raftlog-brokers:9093 }
        - { id: 1, address: raftlog-1.raftlog-brokers:9093 }
        - { id: 2, address: raftlog-2.raftlog-brokers:9093 }
    listeners:
      # Clients in other namespaces need a NetworkPolicy rule and the fully qualified name: raftlog-{node.id}.raftlog-brokers.NAMESPACE.svc.cluster.local
      - { name: external, address: "::", port: 9092, advertised: "raftlog-{node.id}.raftlog-brokers:9092" }
    # Probes and Prometheus connect from outside the pod. The admin API and the console, which can read and write records,
    # accept only loopback connections: kubectl exec and kubectl port-forward.
    admin: { address: "::", port: 9644, insecure: true, anonymousLoopback: true }
    topicDefaults: { default.replication.factor: 3, min.insync.replicas: 2 }
    autoCreateTopics: false
---
# A DNS name for each broker.
apiVersion: v1
kind: Service
metadata:
  name: raftlog-brokers
  labels: { app.kubernetes.io/name: raftlog, app.kubernetes.io/instance: raftlog, app.kubernetes.io/component: broker }
spec:
  clusterIP: None
  # A broker is ready once it has found the others. Their DNS names must resolve before that.
  publishNotReadyAddresses: true
  selector: { app: raftlog }
  ports:
    - { name: kafka, port: 9092 }
    - { name: brokers, port: 9093 }
    - { name: admin, port: 9644 }
---
# The bootstrap service: bootstrap.servers=raftlog:9092 leads to any broker that is ready.
apiVersion: v1
kind: Service
metadata:
  name: raftlog
  labels: { app.kubernetes.io/name: raftlog, app.kubernetes.io/instance: raftlog, app.kubernetes.io/component: broker }
spec:
  selector: { app: raftlog }
  ports:
    - { name: kafka, port: 9092 }
---
# Nodes are drained one at a time: two of three brokers must be available.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: raftlog
  labels: { app.kubernetes.io/name: raftlog, app.kubernetes.io/instance: raftlog, app.kubernetes.io/component: broker }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: raftlog }
---
# Brokers reach every port, this namespace reaches the Kafka port, and Prometheus's namespace reaches the admin port.
# Probes, kubectl exec and kubectl port-forward need no rule. The network plugin must enforce NetworkPolicies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: raftlog
  labels: { app.kubernetes.io/name: raftlog, app.kubernetes.io/instance: raftlog, app.kubernetes.io/component: broker }
spec:
  podSelector:
    matchLabels: { app: raftlog }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { app: raftlog }
    - ports: [{ port: 9092 }]
      from:
        - podSelector: {}
    - ports: [{ port: 9644 }]
      from:
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: monitoring }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: raftlog
  labels: { app.kubernetes.io/name: raftlog, app.kubernetes.io/instance: raftlog, app.kubernetes.io/component: broker }
spec:
  # After kubectl scale, put the new number here. kubectl apply restores this number, and deletes other brokers without a drain.
  replicas: 3
  serviceName: raftlog-brokers
  # All at once: the first broker is not ready before the second and the third have formed the cluster with it.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: raftlog }
  template:
    metadata:
      labels: { app: raftlog, app.kubernetes.io/name: raftlog, app.kubernetes.io/instance: raftlog, app.kubernetes.io/component: broker }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9644"
        # The cluster autoscaler would end preStop's wait after 10 minutes.
        cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
    spec:
      # preStop waits for up to 12 hours. The broker then stops even if partitions go offline, and has 30 s to transfer its leaderships.
      # Karpenter ignores the disruption budget of a pod whose grace period exceeds its node's, which is 24 hours in EKS Auto Mode.
      terminationGracePeriodSeconds: 43230
      # Service link variables such as RAFTLOG_PORT are not broker configuration.
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        # Avoids changing the owner of every segment at each start.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      # Two brokers on one machine would be lost together.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: raftlog }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: { app: raftlog }
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: raftlog }
      containers:
        - name: broker
          image: registry.example.com/raftlog:0.5.0
          command: [/usr/local/bin/raftlog-broker, --config, /etc/raftlog/broker.yaml]
          # The memory limit is the broker's budget (docs/operating/limits.md). A CPU limit would delay Raft heartbeats.
          resources:
            requests: { cpu: 1, memory: 2Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          env:
            # raftlog-2 is node 2, for as long as its volume lives.
            - name: RAFTLOG__NODE__ID
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" }
            # Kubernetes 1.35 and later copy this label from the node. Without the label, the broker has no rack.
            - name: RAFTLOG__NODE__RACK
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
            # Kerberos needs a writable folder for its replay cache.
            - { name: KRB5RCACHEDIR, value: /tmp }
          ports:
            - { name: kafka, containerPort: 9092 }
            - { name: brokers, containerPort: 9093 }
            - { name: admin, containerPort: 9644 }
          # The endpoint opens after the logs were recovered. A broker that waits for the others passes this probe, and is not restarted.
          startupProbe:
            httpGet: { path: /healthz, port: admin }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 360
          livenessProbe:
            httpGet: { path: /healthz, port: admin }
            timeoutSeconds: 5
            # A broker that hangs has 30 s to exit, preStop included.
            terminationGracePeriodSeconds: 30
          # A rolling update proceeds to the next broker when this one serves clients. An isolated broker leaves the bootstrap service.
          readinessProbe:
            httpGet: { path: /readyz, port: admin }
            periodSeconds: 5
            timeoutSeconds: 5
          # A rolling update or node drain waits until this broker holds the restart lease. The wait also ends if the broker serves no
          # client: it refuses connections (curl's exit code 7), or is still starting, as when it cannot join the cluster.
          # To end the wait: kubectl exec POD -- sh -c ': >/tmp/stop'
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - |-
                    timeout 43200 sh -c 'may_stop() {
                      case $(curl -ks -m 30 -o /dev/null -w "%{http_code}" -X PUT http://localhost:9644/restartz; echo " $?") in
                        "200 0" | *" 7") return 0 ;;
                      esac
                      [ "$(curl -ks -m 5 http://localhost:9644/startupz)" = starting ] || [ -e /tmp/stop ]
                    }
                    until may_stop; do sleep 1; done'
          volumeMounts:
            - { name: data, mountPath: /var/lib/raftlog }
            - { name: configuration, mountPath: /etc/raftlog }
            - { name: secret, mountPath: /run/secrets/raftlog }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: configuration
          configMap: { name: raftlog-config-2dbf826069 }
        - name: secret
          secret: { secretName: raftlog }
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 100Gi }
