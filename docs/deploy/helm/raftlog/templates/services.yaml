{{- include "raftlog.load" . }}
{{- $name := include "raftlog.name" . }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-brokers
  labels: {{ include "raftlog.labels" $ }}
spec:
  clusterIP: None
  # Brokers must resolve each other's names to become ready.
  publishNotReadyAddresses: true
  selector: {{ include "raftlog.standardLabels" . }}
  ports:
    {{- range .clientPorts }}
    - { name: {{ quote .name }}, port: {{ .port }} }
    {{- end }}
    - { name: brokers, port: 9093 }
    - { name: admin, port: 9644 }
---
# The bootstrap service.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{ include "raftlog.labels" $ }}
spec:
  selector: {{ include "raftlog.standardLabels" . }}
  ports:
    {{- range .clientPorts }}
    - { name: {{ quote .name }}, port: {{ .port }} }
    {{- end }}
{{- if .Values.external.host }}
{{- range $id := until (include "raftlog.brokers" . | int) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $id }}-public
  labels: {{ include "raftlog.labels" $ }}
  annotations: {{ toJson $.Values.external.annotations | replace "{node.id}" (toString $id) }}
spec:
  type: {{ $.Values.external.type }}
  # A terminating pod still leads partitions while its preStop hook waits.
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $id }}
  ports:
    - name: public
      port: 9094
      {{- if eq $.Values.external.type "NodePort" }}
      nodePort: {{ add $.Values.external.firstNodePort $id }}
      {{- end }}
{{- end }}
{{- end }}
