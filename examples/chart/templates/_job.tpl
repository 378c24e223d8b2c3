{{/*
The Job of a worker, which job.sh completes for each launch.
SPDX-License-Identifier: MPL-2.0
*/}}

{{/* The Job as JSON: list ROOT POOL */}}
{{- define "stint.job" -}}
{{- $root := first . }}
{{- $pool := last . }}
{{- $pod := list (print "pool " $pool.name) (include "stint.workerPod" .) $root.Values.worker $pool
            | include "stint.podTemplate" | fromJson }}
{{- if not (or $pod.spec.serviceAccountName (hasKey $pod.spec "automountServiceAccountToken")) }}
  {{- $_ := set $pod.spec "automountServiceAccountToken" false }}
{{- end }}
{{- $metadata := dict "generateName" (printf "%s-%s-" (include "stint.name" $root) $pool.name)
                      "labels" (include "stint.labels" (list $root "worker" $pool.name) | fromJson) }}
{{- /* Without retries, only the pool replaces a worker. */}}
{{- $spec := dict "backoffLimit" 0 "template" $pod
                  "ttlSecondsAfterFinished" (dig "ttlSecondsAfterFinished" 300 $pool | int) }}
{{- dict "apiVersion" "batch/v1" "kind" "Job" "metadata" $metadata "spec" $spec | toJson }}
{{- end }}

{{/* list ROOT POOL */}}
{{- define "stint.workerPod" -}}
{{- $root := first . }}
{{- $pool := last . }}
metadata:
  labels: {{ include "stint.labels" (list $root "worker" $pool.name) }}
  #  Node autoscalers must wait until the worker leaves by itself.
  annotations:
    cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
    karpenter.sh/do-not-disrupt: "true"
spec:
  {{- include "stint.pod" $root | nindent 2 }}
  restartPolicy: Never
  terminationGracePeriodSeconds: 3600
  #  As process 1, a worker that is still loading would ignore the SIGTERM of a recall.
  shareProcessNamespace: true
  containers:
    - name: worker
      {{- include "stint.container" . | nindent 6 }}
      env:
        {{- include "stint.connection" (list $root "worker") | nindent 8 }}
        - {name: STINT_HOST, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
      volumeMounts:
        {{- include "stint.mounts" $root | nindent 8 }}
  volumes:
    {{- include "stint.volumes" (list $root "worker" $pool) | nindent 4 }}
{{- end }}
