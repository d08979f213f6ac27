{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "hearsay.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      {{- include "hearsay.selector" . | nindent 6 }}
  endpoints:
    - port: monitor
      interval: {{ .Values.serviceMonitor.interval }}
      {{- if not .Values.insecure }}
      scheme: https
      tlsConfig:
        {{- /* Prometheus dials IP addresses, so it verifies the name that every node's certificate has. */}}
        serverName: peer.hearsay.internal
        ca:
          secret: {name: {{ include "hearsay.tlsSecret" . }}, key: ca.crt}
      authorization:
        credentials: {name: {{ .Values.serviceMonitor.tokenSecret | default (print .Release.Name "-metrics") }}, key: token}
      {{- end }}
{{- end }}
