{{- $policy := .Values.networkPolicy }}
{{- if $policy.enabled }}
{{- if and .Values.externalPeers (not $policy.peers) }}
{{- fail "the NetworkPolicy would block the externalPeers; list their networks in networkPolicy.peers" }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "hearsay.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "hearsay.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    {{- /* The nodes and the init Job of this release may use every port. */}}
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: hearsay
              app.kubernetes.io/instance: {{ .Release.Name | quote }}
    {{- /* A rule with an empty list would admit everybody, so it is left out. */}}
    {{- with $policy.clients }}
    - ports: [{port: 8701}]
      from: {{ toJson . }}
    {{- end }}
    {{- with $policy.peers }}
    - ports: [{port: 8702}, {port: 8702, protocol: UDP}]
      from: {{ toJson . }}
    {{- end }}
    {{- with $policy.admin }}
    - ports: [{port: 8703}]
      from: {{ toJson . }}
    {{- end }}
    {{- with $policy.monitor }}
    - ports: [{port: 8704}]
      from: {{ toJson . }}
    {{- end }}
{{- end }}
