{{- /*
The optional NetworkPolicies: the first closes all pods of the release, and the others open ports.
SPDX-License-Identifier: MPL-2.0
*/}}
{{- if (.Values.networkPolicy).enabled }}
{{- $name := include "stint.name" . }}
{{- $brokers := include "stint.labels" (list . "broker") }}
{{- $all := omit (fromJson $brokers) "app.kubernetes.io/component" | toJson }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-deny
  labels: {{ $all }}
spec:
  podSelector: {matchLabels: {{ $all }}}
  policyTypes: [Ingress]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-broker
  labels: {{ $brokers }}
spec:
  podSelector: {matchLabels: {{ $brokers }}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 5571}]
      from: [{podSelector: {matchLabels: {{ $brokers }}}}]
    - ports: [{port: 5570}]
      from:
        - podSelector: {matchLabels: {{ $all }}}
        {{- range .Values.networkPolicy.brokerFrom }}
        - {{ toJson . }}
        {{- end }}

{{- /* A rule with an empty `from` would admit everybody. */}}
{{- with .Values.networkPolicy.webFrom }}
{{- $web := include "stint.labels" (list $ "web") }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-web
  labels: {{ $web }}
spec:
  podSelector: {matchLabels: {{ $web }}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 7119}]
      from: {{ toJson . }}
{{- end }}
{{- end }}
