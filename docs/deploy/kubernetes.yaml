# Three brokers on Kubernetes 1.28 or later. Push the image of docs/operating/installing.md to your registry, and create the secret that the brokers share:
#   kubectl create secret generic raftlog --from-literal=cluster.secret="$(openssl rand -hex 32)"

apiVersion: v1
kind: ConfigMap
metadata:
  name: raftlog
data:
  broker.yaml: |
    node:
      dataDir: /var/lib/raftlog/data
    cluster:
      secretFile: /run/secrets/raftlog/cluster.secret
      listener: { address: 0.0.0.0 }
      seeds:
        - { id: 0, address: raftlog-0.raftlog-brokers:9093 }
        - { id: 1, address: raftlog-1.raftlog-brokers:9093 }
        - { id: 2, address: raftlog-2.raftlog-brokers:9093 }
    listeners:
      # Clients in other namespaces need the fully qualified name: raftlog-{node.id}.raftlog-brokers.NAMESPACE.svc.cluster.local
      - { name: external, address: 0.0.0.0, port: 9092, advertised: "raftlog-{node.id}.raftlog-brokers:9092" }
    # The kubelet's probes come from outside of the pod. Any pod can then read metrics and health.
    admin: { address: 0.0.0.0, port: 9644, insecure: true }
    topicDefaults: { default.replication.factor: 3, min.insync.replicas: 2 }
    autoCreateTopics: false
---
# A DNS name for each broker.
apiVersion: v1
kind: Service
metadata:
  name: raftlog-brokers
spec:
  clusterIP: None
  # A broker is ready once it has found the others. Their DNS names must resolve before that.
  publishNotReadyAddresses: true
  selector: { app: raftlog }
  ports:
    - { name: kafka, port: 9092 }
    - { name: brokers, port: 9093 }
---
# The bootstrap service: bootstrap.servers=raftlog:9092 leads to any broker that is ready.
apiVersion: v1
kind: Service
metadata:
  name: raftlog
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
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: raftlog }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: raftlog
spec:
  replicas: 3
  serviceName: raftlog-brokers
  # All at once: the first broker is not ready before the second and the third have formed the cluster with it.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: raftlog }
  template:
    metadata:
      labels: { app: raftlog }
    spec:
      # Up to 300 s for preStop, and 15 s after SIGTERM, in which the broker transfers its leaderships and drains.
      # To stop the whole cluster: kubectl scale statefulset raftlog --replicas=0. If its pods then wait for each other, run
      # kubectl delete pod -l app=raftlog --grace-period=30, which loses no records.
      terminationGracePeriodSeconds: 330
      # Service link variables such as RAFTLOG_PORT are not broker configuration.
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000 }
      # Two brokers on one machine would be lost together.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: { app: raftlog }
      containers:
        - name: broker
          image: registry.example.com/raftlog:0.2.0
          command: [/usr/local/bin/raftlog-broker, --config, /etc/raftlog/broker.yaml]
          env:
            # raftlog-2 is node 2, for as long as its volume lives.
            - name: RAFTLOG__NODE__ID
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" }
          ports:
            - { name: kafka, containerPort: 9092 }
            - { name: brokers, containerPort: 9093 }
            - { name: admin, containerPort: 9644 }
          # The endpoint opens after the logs were recovered. A broker that waits for the others passes this probe, and is not restarted.
          startupProbe:
            httpGet: { path: /healthz, port: admin }
            periodSeconds: 5
            failureThreshold: 360
          livenessProbe:
            httpGet: { path: /healthz, port: admin }
            # A broker that hangs has 30 s to exit, preStop included.
            terminationGracePeriodSeconds: 30
          # A rolling update proceeds to the next broker when this one serves clients.
          readinessProbe:
            httpGet: { path: /readyz, port: admin }
            periodSeconds: 5
          # A rolling update or node drain waits until this broker is safe to stop, for at most 300 s.
          lifecycle:
            preStop:
              exec:
                command: [sh, -c, "timeout 300 sh -c 'until curl -sf -m 5 http://localhost:9644/restartz; do sleep 1; done'"]
          volumeMounts:
            - { name: data, mountPath: /var/lib/raftlog }
            - { name: configuration, mountPath: /etc/raftlog }
            - { name: secret, mountPath: /run/secrets/raftlog }
      volumes:
        - name: configuration
          configMap: { name: raftlog }
        - name: secret
          secret: { secretName: raftlog }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 100Gi }
