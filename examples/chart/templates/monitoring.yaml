{{- /*
The optional objects for the Prometheus Operator.
SPDX-License-Identifier: MPL-2.0
*/}}
{{- $name := include "stint.name" . }}
{{- $labels := include "stint.labels" (list . "web") }}

{{- if (.Values.serviceMonitor).enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ toJson $name }}
  labels: {{ merge (fromJson $labels) (.Values.serviceMonitor.labels | default dict) | toJson }}
spec:
  selector: {matchLabels: {{ $labels }}}
  #  The rules look for a job with "stint" in its name.
  jobLabel: app.kubernetes.io/name
  endpoints:
    - port: http
      {{- with .Values.serviceMonitor.interval }}
      interval: {{ . }}
      {{- end }}
      #  The rules match series by their instance, which must outlive the pod's address.
      relabelings:
        - {action: replace, targetLabel: instance, replacement: {{ $name }}-web.{{ .Release.Namespace }}}
{{- end }}

{{- if (.Values.prometheusRule).enabled }}
{{- /*
rules.yml is a copy of client/web/rules.yml, written by `make tables`. Each metric in it gets the
labels of this release, so that releases neither repeat nor hide each other's alerts.
*/}}
{{- $rules := .Files.Get "rules.yml" | fromYaml }}
{{- $scoped := printf `${1}{namespace="%s",service="%s-web"}` .Release.Namespace $name }}
{{- range $rules.groups }}
  {{- range .rules }}
    {{- $_ := set . "expr" (regexReplaceAll `\b(up|stint[_:]\w+)\b` .expr $scoped | replace "}{" ",") }}
  {{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ toJson $name }}
  labels: {{ merge (fromJson $labels) (.Values.prometheusRule.labels | default dict) | toJson }}
spec:
  {{- toYaml $rules | nindent 2 }}
{{- end }}
