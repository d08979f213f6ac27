{{- /* The headless Service gives every pod a DNS name, even before the pod is ready. */}}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "hearsay.labels" . | nindent 4 }}
    app.kubernetes.io/component: node
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "hearsay.selector" . | nindent 4 }}
  ports:
    - {name: peer, port: 8702}
    - {name: admin, port: 8703}
    - {name: monitor, port: 8704}
{{- /* Clients use the Service of their own region, because they read their own writes only within a region. */}}
{{- range .Values.regions }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ .name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "hearsay.labels" $ | nindent 4 }}
  {{- with $.Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $.Values.service.type }}
  selector:
    {{- include "hearsay.selector" $ | nindent 4 }}
    hearsay/region: {{ .name | quote }}
  ports:
    - {name: api, port: 8701}
{{- end }}
