{{- include "raftlog.load" . }}
{{- $name := include "raftlog.name" . }}
{{- $scheme := include "raftlog.scheme" . }}
{{- $secrets := include "raftlog.secrets" . | fromJson }}
{{- $labels := include "raftlog.standardLabels" . }}
{{- $annotations := dict "cluster-autoscaler.kubernetes.io/safe-to-evict" "false" }}
{{- if not (or .Values.tls.secret .Values.podMonitor.enabled) }}
  {{- $annotations = merge $annotations (dict "prometheus.io/scrape" "true" "prometheus.io/port" "9644") }}
{{- end }}
{{- $wait := include "raftlog.preStop" $scheme }}
{{- $gracePeriod := 31536000 }}
{{- with .Values.safeRestartTimeoutSeconds }}
  {{- $wait = printf "timeout %d sh -c '%s'" (int .) $wait }}
  {{- $gracePeriod = add . 30 }}
{{- end }}
# docs/deploy/kubernetes.yaml explains the probes and timeouts.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{ include "raftlog.labels" . }}
  annotations:
    # The next upgrade reads the cluster's size from here, because a stopped cluster has no replicas.
    raftlog/brokers: {{ include "raftlog.brokers" . | quote }}
    {{- with .Values.drainedBrokers }}
    {{- $drained := dict }}
    {{- range toStrings . }}{{ $_ := set $drained . (get $.live.claims .) }}{{ end }}
    # The claims for which a drain was confirmed. The next upgrade does not apply the confirmation to a broker that has returned.
    raftlog/drained-claims: {{ toJson $drained | quote }}
    {{- end }}
spec:
  replicas: {{ include "raftlog.replicas" . }}
  serviceName: {{ $name }}-brokers
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ merge (fromJson $labels) (.Values.podLabels | default dict) | toJson }}
      annotations: {{ mergeOverwrite $annotations (.Values.podAnnotations | default dict) | toJson }}
    spec:
      terminationGracePeriodSeconds: {{ $gracePeriod }}
      enableServiceLinks: false
      {{- with include "raftlog.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      securityContext:
        runAsNonRoot: true
        {{- if ne (toString .Values.runAsUser) "assigned" }}
        {{- $user := .Values.runAsUser | default 1000 | int }}
        runAsUser: {{ $user }}
        # A changed fsGroup makes the kubelet give the new user access to the existing files.
        fsGroup: {{ $user }}
        {{- end }}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{ $labels }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{ $labels }}
          {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ .Values.zoneSpread }}
          labelSelector:
            matchLabels: {{ $labels }}
      containers:
        - name: broker
          image: "{{ .Values.image.repository }}:{{ include "raftlog.imageTag" . }}"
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
            # Kerberos needs a writable folder for its replay cache.
            - { name: KRB5RCACHEDIR, value: /tmp }
            # The following variables configure the raftlog command for kubectl exec.
            - { name: RAFTLOG_ADMIN_URL, value: "{{ $scheme }}://localhost:9644" }
            {{- if .Values.tls.secret }}
            - { name: RAFTLOG_TLS_CA, value: /run/secrets/tls/ca.crt }
            - { name: RAFTLOG_TLS_SERVER_NAME, value: "{{ $name }}-0.{{ include "raftlog.domain" . }}" }
            {{- end }}
            {{- if .Values.sasl.secret }}
            - { name: RAFTLOG_SASL_USER, value: admin }
            - { name: RAFTLOG_SASL_PASSWORD_FILE, value: /run/secrets/sasl/admin.password }
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          {{- with .Values.extraEnvFrom }}
          envFrom: {{ toJson . }}
          {{- end }}
          ports:
            {{- range .clientPorts }}
            - { name: {{ quote .name }}, containerPort: {{ .port }} }
            {{- end }}
            - { name: brokers, containerPort: 9093 }
            - { name: admin, containerPort: 9644 }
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
                command: [sh, -c, {{ quote $wait }}]
          volumeMounts:
            - { name: data, mountPath: /var/lib/raftlog }
            - { name: configuration, mountPath: /etc/raftlog }
            - { name: tmp, mountPath: /tmp }
            # No subPath: the kubelet must update these files, which the broker reloads.
            {{- range $folder, $secret := $secrets }}
            - { name: secret-{{ $folder }}, mountPath: /run/secrets/{{ $folder }} }
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: configuration
          configMap: { name: {{ include "raftlog.configMapName" . }} }
        - name: tmp
          emptyDir: {}
        {{- range $folder, $secret := $secrets }}
        - name: secret-{{ $folder }}
          secret: { secretName: {{ quote $secret }} }
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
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
