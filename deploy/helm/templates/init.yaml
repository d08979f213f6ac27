{{- /*
This is an ordinary Job and not a post-install hook. With --wait, Helm runs such hooks only when all pods
are ready, and no pod is ready before init. The first upgrade removes the Job.
*/}}
{{- if include "hearsay.initializes" . }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-init
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "hearsay.labels" . | nindent 4 }}
spec:
  backoffLimit: 5
  template:
    metadata:
      labels:
        {{- include "hearsay.labels" . | nindent 8 }}
        app.kubernetes.io/component: init
    spec:
      {{- include "hearsay.podSettings" . | nindent 6 }}
      {{- with include "hearsay.placement" (first .Values.regions) }}{{ . | nindent 6 }}{{ end }}
      restartPolicy: Never
      containers:
        - name: init
          {{- include "hearsay.containerSettings" . | nindent 10 }}
          args:
            - cluster
            - init
            - --admin={{ .Release.Name }}-{{ (first .Values.regions).name }}-0.{{ include "hearsay.domain" . }}:8703
            - --wait=10m
            {{- if not .Values.insecure }}
            - --tls-ca-file=/etc/hearsay/tls/ca.crt
            - --token-file=/etc/hearsay/init/token
            {{- end }}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 128Mi}
      {{- if not .Values.insecure }}
          volumeMounts:
            - {name: ca, mountPath: /etc/hearsay/tls, readOnly: true}
            - {name: token, mountPath: /etc/hearsay/init, readOnly: true}
      volumes:
        - name: ca
          secret:
            secretName: {{ include "hearsay.tlsSecret" . }}
            items: [{key: ca.crt, path: ca.crt}]
        - name: token
          secret: {secretName: {{ .Values.init.tokenSecret | default (print .Release.Name "-init") }}, defaultMode: 0440}
      {{- end }}
{{- end }}
