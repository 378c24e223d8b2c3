{{- /*
Keeps the number of brokers from changing, since their stores were made for it.
SPDX-License-Identifier: MPL-2.0

Kubernetes refuses to change this ConfigMap, whichever tool applies it. Argo CD then stops, because
the ConfigMap is in an earlier wave than the other objects. Helm would go on and apply them, so it
is stopped sooner, and with an explanation.
*/}}
{{- $name := include "stint.name" . }}
{{- $record := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-broker-replicas") }}
{{- /* A release of version 0.1.0 of the chart has only the annotation. */}}
{{- $brokers := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $members := dig "data" "replicas" (dig "metadata" "annotations" "stint/members" "" $brokers) $record }}
{{- if and $members (ne (int $members) (int .Values.broker.replicas)) }}
  {{- fail (printf "broker.replicas: the stores were made for %s; keep this number, or install another release" $members) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-broker-replicas
  labels: {{ include "stint.labels" (list . "broker") }}
  annotations: {argocd.argoproj.io/sync-wave: "-1"}
immutable: true
data: {replicas: "{{ .Values.broker.replicas }}"}
