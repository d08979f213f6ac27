{{/* The labels that select the nodes of this release. */}}
{{- define "hearsay.selector" -}}
app.kubernetes.io/name: hearsay
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: node
{{- end }}

{{/* The labels of every object. */}}
{{- define "hearsay.labels" -}}
app.kubernetes.io/name: hearsay
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "hearsay.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* The domain of the headless Service, below which every pod has a name. */}}
{{- define "hearsay.domain" -}}
{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "hearsay.tlsSecret" -}}
{{ .Values.secrets.tls | default (print .Release.Name "-tls") }}
{{- end }}

{{/* Whether this rendering of the chart has the Job that creates the cluster. */}}
{{- define "hearsay.initializes" -}}
{{ if and .Values.init.enabled .Release.IsInstall (not .Values.externalPeers) }}true{{ end }}
{{- end }}

{{/* The settings that the nodes and the init Job share. They meet the Pod Security Standard "restricted". */}}
{{- define "hearsay.podSettings" -}}
automountServiceAccountToken: false
{{- /* A Service named "hearsay-…" would otherwise set HEARSAY_… variables, which the binary reads as flags. */}}
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "hearsay.containerSettings" -}}
image: {{ include "hearsay.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Where the pods of a region may run. The argument is an item of the value "regions". */}}
{{- define "hearsay.placement" -}}
{{ with pick . "nodeSelector" "affinity" "tolerations" }}{{ toYaml . }}{{ end }}
{{- end }}
