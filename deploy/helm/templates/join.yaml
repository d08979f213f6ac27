{{- /*
The --join list names every pod, because 'cluster init' creates a cluster only if all of them respond
and none has data. It is in a ConfigMap so that adding a pod or a region restarts no other pod.
*/}}
{{- $peers := list }}
{{- range $region := .Values.regions }}
{{- range $i := until (int .replicas) }}
{{- $peers = append $peers (printf "%s-%s-%d.%s:8702" $.Release.Name $region.name $i (include "hearsay.domain" $)) }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-join
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "hearsay.labels" . | nindent 4 }}
data:
  join: {{ concat $peers .Values.externalPeers | join "," | quote }}
