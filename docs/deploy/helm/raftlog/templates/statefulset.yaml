{{- $name := .Release.Name }}
{{- $scheme := include "raftlog.scheme" . }}
{{- $secrets := dict "raftlog" (.Values.clusterSecret | default $name) }}
{{- with .Values.tls.secret }}{{ $_ := set $secrets "tls" . }}{{ end }}
{{- with .Values.sasl.secret }}{{ $_ := set $secrets "sasl" . }}{{ end }}
{{- with (.Values.objectStore).secret }}{{ $_ := set $secrets "object-store" . }}{{ end }}
# docs/deploy/kubernetes.yaml explains the probes and timeouts.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
spec:
  replicas: {{ int .Values.replicas }}
  serviceName: {{ $name }}-brokers
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: {{ $name }} }
  template:
    metadata:
      labels: {{ merge (dict "app" $name) (.Values.podLabels | default dict) | toJson }}
      annotations:
        # A changed configuration causes a rolling restart.
        checksum/config: {{ include "raftlog.config" . | sha256sum | quote }}
        {{- if not (or .Values.tls.secret .Values.podMonitor.enabled) }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "9644"
        {{- end }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      terminationGracePeriodSeconds: 330
      enableServiceLinks: false
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: {{ $name }} }
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: {{ $name }} }
          {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ .Values.zoneSpread }}
          labelSelector:
            matchLabels: { app: {{ $name }} }
      containers:
        - name: broker
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          command: [/usr/local/bin/raftlog-broker, --config, /etc/raftlog/broker.yaml]
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          env:
            - name: RAFTLOG__NODE__ID
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" }
            - name: RAFTLOG__NODE__RACK
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
            # The remaining variables configure the raftlog command for kubectl exec.
            - { name: RAFTLOG_ADMIN_URL, value: "{{ $scheme }}://localhost:9644" }
            {{- if .Values.tls.secret }}
            - { name: RAFTLOG_TLS_CA, value: /run/secrets/tls/ca.crt }
            - { name: RAFTLOG_TLS_SERVER_NAME, value: "{{ $name }}-0.{{ include "raftlog.domain" . }}" }
            {{- end }}
            {{- if .Values.sasl.secret }}
            - { name: RAFTLOG_SASL_USER, value: admin }
            - { name: RAFTLOG_SASL_PASSWORD_FILE, value: /run/secrets/sasl/admin.password }
            {{- end }}
          ports:
            - { name: kafka, containerPort: 9092 }
            - { name: brokers, containerPort: 9093 }
            - { name: admin, containerPort: 9644 }
            {{- with include "raftlog.registryPort" . }}
            - { name: schema-registry, containerPort: {{ . }} }
            {{- end }}
            {{- if .Values.external.host }}
            - { name: public, containerPort: 9094 }
            {{- end }}
          startupProbe:
            httpGet: { path: /healthz, port: admin, scheme: {{ upper $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 360
          livenessProbe:
            httpGet: { path: /healthz, port: admin, scheme: {{ upper $scheme }} }
            timeoutSeconds: 5
            terminationGracePeriodSeconds: 30
          readinessProbe:
            httpGet: { path: /readyz, port: admin, scheme: {{ upper $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            preStop:
              exec:
                command: [sh, -c, "timeout 300 sh -c 'until curl -ksf -m 5 {{ $scheme }}://localhost:9644/restartz; do sleep 1; done'"]
          volumeMounts:
            - { name: data, mountPath: /var/lib/raftlog }
            - { name: configuration, mountPath: /etc/raftlog }
            - { name: tmp, mountPath: /tmp }
            {{- range $folder, $secret := $secrets }}
            - { name: secret-{{ $folder }}, mountPath: /run/secrets/{{ $folder }} }
            {{- end }}
      volumes:
        - name: configuration
          configMap: { name: {{ $name }} }
        - name: tmp
          emptyDir: {}
        {{- range $folder, $secret := $secrets }}
        - name: secret-{{ $folder }}
          secret: { secretName: {{ quote $secret }} }
        {{- end }}
  # Immutable, like the selector: a version label here would block every upgrade.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size }} }
