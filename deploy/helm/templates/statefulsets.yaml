{{- $scheme := ternary "HTTP" "HTTPS" .Values.insecure }}
{{- $apiTLS := .Values.secrets.apiTLS }}
{{- if and $apiTLS .Values.insecure }}{{ fail "secrets.apiTLS needs TLS; remove it, or set insecure to false" }}{{ end }}
{{- $seen := dict }}
{{- range $region := .Values.regions }}
{{- $name := printf "%s-%s" $.Release.Name .name }}
{{- if hasKey $seen .name }}{{ fail (printf "the region %s is listed twice" .name) }}{{ end }}
{{- $_ := set $seen .name true }}
{{- if eq .name "nodes" }}{{ fail "a region cannot be called nodes, because the headless Service has that name" }}{{ end }}
{{- if gt (len $name) 52 }}{{ fail (printf "%s is longer than the 52 characters that a StatefulSet allows; shorten the release name or the region" $name) }}{{ end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "hearsay.labels" $ | nindent 4 }}
spec:
  replicas: {{ .replicas }}
  serviceName: {{ $.Release.Name }}-nodes
  {{- /* No node is ready before init, and init needs all of them. Updates still replace one pod at a time,
  but do not wait for a pod with a lower number that is unready (kubernetes#96218). */}}
  podManagementPolicy: Parallel
  {{- /* From Kubernetes 1.34 on, a rolling update leaves a new pod time to get its lease before it stops the next one.
  Earlier versions ignore this under Parallel (kubernetes#119234). */}}
  minReadySeconds: 5
  selector:
    matchLabels:
      {{- include "hearsay.selector" $ | nindent 6 }}
      hearsay/region: {{ .name | quote }}
  template:
    metadata:
      labels:
        {{- include "hearsay.selector" $ | nindent 8 }}
        hearsay/region: {{ .name | quote }}
        {{- with $.Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $.Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "hearsay.podSettings" $ | nindent 6 }}
      {{- with include "hearsay.placement" . }}{{ . | nindent 6 }}{{ end }}
      {{- with $.Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      terminationGracePeriodSeconds: {{ add $.Values.shutdownDelaySeconds 30 }}
      topologySpreadConstraints:
        {{- range $.Values.topologySpread.keys }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: {{ $.Values.topologySpread.whenUnsatisfiable }}
          labelSelector:
            matchLabels:
              {{- include "hearsay.selector" $ | nindent 14 }}
              hearsay/region: {{ $region.name | quote }}
        {{- end }}
      containers:
        - name: hearsay
          {{- include "hearsay.containerSettings" $ | nindent 10 }}
          args:
            - node
            - --cluster={{ $.Values.cluster | default $.Release.Name }}
            - --region={{ .name }}
            - --name=$(POD_NAME)
            - --data=/data/hearsay
            - --api=:8701
            - --peer=:8702
            - --admin=:8703
            - --monitor=:8704
            - --advertise={{ .advertise | default "[$(POD_IP)]:8702" }}
            - --shutdown-delay={{ $.Values.shutdownDelaySeconds }}s
            - --stay-after-drain
            - --log-format=json
            {{- if $.Values.insecure }}
            - --insecure
            - --allow-host={{ $name }}.{{ $.Release.Namespace }}
            {{- else }}
            - --tls-cert-file=/etc/hearsay/tls/tls.crt
            - --tls-key-file=/etc/hearsay/tls/tls.key
            - --cluster-key-file=/etc/hearsay/auth/cluster.key
            - --tokens-file=/etc/hearsay/auth/tokens.json
            {{- end }}
            {{- if $apiTLS }}
            - --api-tls-cert-file=/etc/hearsay/api-tls/tls.crt
            - --api-tls-key-file=/etc/hearsay/api-tls/tls.key
            {{- end }}
            - --propagation={{ $.Values.propagation }}
            - --propagation-bound={{ $.Values.propagationBound }}
            {{- with $.Values.cacheSizeMiB }}
            - --cache-size={{ int . }}
            {{- end }}
            {{- range $.Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: HEARSAY_JOIN
              valueFrom: {configMapKeyRef: {name: {{ $.Release.Name }}-join, key: join}}
            {{- if not $.Values.insecure }}
            {{- /* This is a variable so that commands under 'kubectl exec' see it too. */}}
            - name: HEARSAY_TLS_CA_FILE
              value: /etc/hearsay/tls/ca.crt
            {{- end }}
          ports:
            - {name: api, containerPort: 8701}
            - {name: peer, containerPort: 8702}
            - {name: peer-udp, containerPort: 8702, protocol: UDP}
            - {name: admin, containerPort: 8703}
            - {name: monitor, containerPort: 8704}
          {{- /* A new pod gets requests only once it accepts writes. It may wait for init or copy the data for up to a day. */}}
          startupProbe:
            httpGet: {path: "/readyz?write", port: monitor, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 43200
          readinessProbe:
            httpGet: {path: "/readyz{{ if eq $.Values.readyFor "writes" }}?write{{ end }}", port: monitor, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /healthz, port: monitor, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            {{- toYaml $.Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            {{- if not $.Values.insecure }}
            - {name: tls, mountPath: /etc/hearsay/tls, readOnly: true}
            - {name: auth, mountPath: /etc/hearsay/auth, readOnly: true}
            {{- end }}
            {{- if $apiTLS }}
            - {name: api-tls, mountPath: /etc/hearsay/api-tls, readOnly: true}
            {{- end }}
      {{- if not $.Values.insecure }}
      volumes:
        - name: tls
          secret: {secretName: {{ include "hearsay.tlsSecret" $ }}, defaultMode: 0440}
        - name: auth
          secret: {secretName: {{ $.Values.secrets.auth | default (print $.Release.Name "-auth") }}, defaultMode: 0440}
        {{- with $apiTLS }}
        - name: api-tls
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
      {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .storageClass | default $.Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $.Values.storage.size }}
{{- end }}
