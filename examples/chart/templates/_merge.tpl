{{/*
Merges the pod templates of the values into those of the chart. Helm's own merge functions replace
every list and cannot remove a field.
SPDX-License-Identifier: MPL-2.0
*/}}

{{/*
The pod template of a component, as JSON: list NAME YAML VALUES...

YAML is the chart's template, and NAME names the component in errors. Each of VALUES is a section of
the values, such as .Values.broker, and overrides those before it.
*/}}
{{- define "stint.podTemplate" -}}
{{- $name := first . }}
{{- $pod := fromYaml (index . 1) }}
{{- with $pod.Error }}{{ fail (printf "%s: %s" $name .) }}{{ end }}
{{- $labels := deepCopy $pod.metadata.labels }}
{{- $container := (first $pod.spec.containers).name }}

{{- range compact (slice . 2) }}
  {{- include "stint.merge" (list $pod (include "stint.shortForms" (list $container .) | fromJson)) }}
  {{- include "stint.merge" (list $pod (.podTemplate | default dict)) }}
{{- end }}

{{- range $label, $value := $labels }}
  {{- if ne (get $pod.metadata.labels $label) $value }}
    {{- fail (printf "%s: podTemplate changes the label %s, by which the chart finds its pods; use another label" $name $label) }}
  {{- end }}
{{- end }}
{{- range concat $pod.spec.containers ($pod.spec.initContainers | default list) }}
  {{- if not .image }}
    {{- fail (printf "%s: the container %s of podTemplate has no image; give it one, or name it %s to change the chart's container" $name .name $container) }}
  {{- end }}
{{- end }}
{{- toPrettyJson $pod }}
{{- end }}

{{/* The pod template that values such as `resources` stand for, as JSON: list CONTAINER VALUES */}}
{{- define "stint.shortForms" -}}
{{- $container := pick (last .) "command" "resources" "env" "envFrom" "volumeMounts" }}
{{- $spec := pick (last .) "nodeSelector" "tolerations" "volumes" "serviceAccountName" "terminationGracePeriodSeconds" }}
{{- dict "spec" (set $spec "containers" (list (set $container "name" (first .)))) | toJson }}
{{- end }}

{{/*
Merges one map into another, and prints nothing: list TARGET CHANGES. There are two ways to remove a
field, because Helm drops a null that is in the values.yaml of a parent chart.
*/}}
{{- define "stint.merge" -}}
{{- $target := first . }}
{{- $itemKeys := dict "env" "name" "volumes" "name" "volumeMounts" "mountPath" "ports" "containerPort" }}
{{- range $field, $new := last . }}
  {{- $old := get $target $field }}
  {{- if or (kindIs "invalid" $new) (deepEqual $new (dict "$patch" "delete")) }}
    {{- $_ := unset $target $field }}
  {{- else if kindIs "map" $new }}
    {{- $_ := set $target $field (ternary $old dict (kindIs "map" $old)) }}
    {{- include "stint.merge" (list (get $target $field) $new) }}
  {{- else if and (kindIs "slice" $new) (has $field (list "containers" "initContainers")) }}
    {{- include "stint.mergeContainers" (list $target $field $new) }}
  {{- else if and (kindIs "slice" $new) (hasKey $itemKeys $field) }}
    {{- include "stint.mergeItems" (list $target $field (get $itemKeys $field) $new) }}
  {{- else }}
    {{- $_ := set $target $field $new }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
Merges containers by name: list TARGET FIELD CONTAINERS. New ones go to the end, because job.sh
expects the worker first.
*/}}
{{- define "stint.mergeContainers" -}}
{{- $containers := get (first .) (index . 1) | default list }}
{{- range $new := last . }}
  {{- $old := dict }}
  {{- range $containers }}{{ if eq .name $new.name }}{{ $old = . }}{{ end }}{{ end }}
  {{- if not $old }}{{ $containers = append $containers $old }}{{ end }}
  {{- include "stint.merge" (list $old $new) }}
{{- end }}
{{- $_ := set (first .) (index . 1) $containers }}
{{- end }}

{{/*
Appends items to a list, and removes the old items with the same key: list TARGET FIELD KEY ITEMS.
A merged item could have both `value` and `valueFrom`, or two kinds of volume.
*/}}
{{- define "stint.mergeItems" -}}
{{- $key := index . 2 }}
{{- $replaced := list }}
{{- range last . }}{{ $replaced = append $replaced (get . $key | toString) }}{{ end }}
{{- $kept := list }}
{{- range get (first .) (index . 1) | default list }}
  {{- if not (has (get . $key | toString) $replaced) }}{{ $kept = append $kept . }}{{ end }}
{{- end }}
{{- $_ := set (first .) (index . 1) (concat $kept (last .) | default list) }}
{{- end }}
