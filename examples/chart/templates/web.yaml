#  The dashboard, the HTTP API and the metrics.
#  SPDX-License-Identifier: MPL-2.0
{{- $name := include "stint.name" . }}
{{- $labels := include "stint.labels" (list . "web") }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-web
  labels: {{ $labels }}
spec:
  selector: {{ $labels }}
  ports: [{name: http, port: 7119}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-web
  labels: {{ $labels }}
spec:
  selector: {matchLabels: {{ $labels }}}
  template:
    {{- list "web" (include "stint.webPod" .) .Values.web | include "stint.podTemplate" | nindent 4 }}

{{- define "stint.webPod" }}
metadata:
  labels: {{ include "stint.labels" (list . "web") }}
  annotations: {prometheus.io/scrape: "true", prometheus.io/port: "7119"}
spec:
  {{- include "stint.pod" . | nindent 2 }}
  automountServiceAccountToken: false
  containers:
    - name: web
      {{- include "stint.container" (list .) | nindent 6 }}
      command: [stint-web, --listen, "0.0.0.0:7119", --open-metrics, --token-file, /tmp/token]
      env:
        {{- include "stint.connection" (list . "web") | nindent 8 }}
      ports: [{name: http, containerPort: 7119}]
      resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 256Mi}}
      #  Not /readyz: the page and the metrics must also report that the brokers are down.
      readinessProbe: {httpGet: {path: /livez, port: http}, timeoutSeconds: 6}
      livenessProbe: {httpGet: {path: /livez, port: http}, timeoutSeconds: 6}
      volumeMounts:
        {{- include "stint.mounts" . | nindent 8 }}
  volumes:
    {{- include "stint.volumes" (list . "web") | nindent 4 }}
{{- end }}
