apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-brokers
spec:
  clusterIP: None
  # Brokers must resolve each other's names to become ready.
  publishNotReadyAddresses: true
  selector: { app: {{ .Release.Name }} }
  ports:
    - { name: kafka, port: 9092 }
    - { name: brokers, port: 9093 }
    - { name: admin, port: 9644 }
    {{- with include "raftlog.registryPort" . }}
    - { name: schema-registry, port: {{ . }} }
    {{- end }}
---
# The bootstrap service.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
spec:
  selector: { app: {{ .Release.Name }} }
  ports:
    - { name: kafka, port: 9092 }
    {{- with include "raftlog.registryPort" . }}
    - { name: schema-registry, port: {{ . }} }
    {{- end }}
{{- if .Values.external.host }}
{{- range $id := until (int .Values.replicas) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ $id }}-public
  annotations: {{ toJson $.Values.external.annotations | replace "{node.id}" (toString $id) }}
spec:
  type: {{ $.Values.external.type }}
  # A terminating pod still leads partitions while its preStop hook waits.
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $.Release.Name }}-{{ $id }}
  ports:
    - name: public
      port: 9094
      {{- if eq $.Values.external.type "NodePort" }}
      nodePort: {{ add $.Values.external.firstNodePort $id }}
      {{- end }}
{{- end }}
{{- end }}
