{{/*
The parts that several pods share. Values are written with toJson, so that text stays text.
SPDX-License-Identifier: MPL-2.0
*/}}

{{/* The name with which the names of all objects and hosts begin */}}
{{- define "stint.name" -}}
{{- .Values.fullnameOverride | default .Release.Name -}}
{{- end }}

{{/*
The labels of a component, on one line: list ROOT COMPONENT [POOL]. The instance is not the name of
the release, because a release may contain this chart twice.
*/}}
{{- define "stint.labels" -}}
{{- $labels := dict "app.kubernetes.io/name" "stint" "app.kubernetes.io/instance" (include "stint.name" (first .))
                    "app.kubernetes.io/component" (index . 1) -}}
{{- range slice . 2 }}{{ $_ := set $labels "stint/pool" . }}{{ end -}}
{{- toJson $labels -}}
{{- end }}

{{/*
The endpoints of all brokers: list ROOT PORT. Such a short name is that of a Service, except in the
broker's own pod: there it is the host name, whose address the broker can listen on.
*/}}
{{- define "stint.endpoints" -}}
{{- range until (int (first .).Values.broker.replicas) -}}
{{- if . }},{{ end }}tcp://{{ include "stint.name" (first $) }}-{{ . }}:{{ last $ }}
{{- end -}}
{{- end }}

{{/* The name of the secret with a component's keys: list ROOT COMPONENT [POOL] */}}
{{- define "stint.secret" -}}
{{- $name := printf "%s-%s" (include "stint.name" (first .)) (index . 1) -}}
{{- range prepend (slice . 2) (get (first .).Values (index . 1)) | compact -}}
  {{- $name = .existingSecret | default $name -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{/* The fields of every pod. Service links would add variables that begin with STINT_. */}}
{{- define "stint.pod" -}}
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
securityContext:
  runAsNonRoot: true
  runAsUser: 900
  runAsGroup: 900
  fsGroup: 900
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* The name of an image, which is given as text or as a map of its parts: list VALUE_NAME IMAGE */}}
{{- define "stint.image" -}}
{{- $image := last . }}
{{- if not $image }}
  {{- fail "image: missing; build examples/container/Containerfile, push the image, and give its name" }}
{{- else if kindIs "string" $image }}
  {{- $image }}
{{- else }}
  {{- /* A whole number from --set is an int64, and has lost no digit. */}}
  {{- $tag := dig "tag" "" $image }}
  {{- if not (or (kindIs "string" $tag) (kindIs "int64" $tag)) }}
    {{- fail (print (first .) ".tag: put the tag in quotes, because YAML reads 1.10 as the number 1.1") }}
  {{- else if not (and $image.repository (or (toString $tag) $image.digest)) }}
    {{- fail (print (first .) ": give a repository, and a tag or a digest") }}
  {{- end }}
  {{- $image.repository }}{{ with toString $tag }}:{{ . }}{{ end }}{{ with $image.digest }}@{{ . }}{{ end }}
{{- end }}
{{- end }}

{{/* The fields of every container: list ROOT [POOL] */}}
{{- define "stint.container" -}}
{{- $name := "image" }}
{{- $image := (first .).Values.image }}
{{- range rest . }}
  {{- if .image }}{{ $name = printf "pool %s: image" .name }}{{ $image = .image }}{{ end }}
{{- end -}}
image: {{ include "stint.image" (list $name $image) | toJson }}
{{- if and (kindIs "map" $image) $image.pullPolicy }}
imagePullPolicy: {{ $image.pullPolicy }}
{{- end }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The variables that connect a program to the brokers: list ROOT KEY */}}
{{- define "stint.connection" -}}
- {name: STINT_BROKER, value: {{ include "stint.endpoints" (list (first .) 5570) | toJson }}}
- {name: STINT_KEY_FILE, value: /run/secrets/stint/{{ last . }}.key}
{{- end }}

{{/* The volumes of every pod: list ROOT COMPONENT [POOL] */}}
{{- define "stint.volumes" -}}
- {name: stint-keys, secret: {secretName: {{ include "stint.secret" . | toJson }}, defaultMode: 0440}}
- {name: stint-tmp, emptyDir: {}}
{{- end }}

{{- define "stint.mounts" -}}
- {name: stint-keys, mountPath: /run/secrets/stint, readOnly: true}
- {name: stint-tmp, mountPath: /tmp}
{{- end }}
