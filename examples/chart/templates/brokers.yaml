{{- /*
The brokers, with their Services and their disruption budget.
SPDX-License-Identifier: MPL-2.0

Each broker has a Service, whose address outlives the pod. With a headless Service, DNS caches would
name the old pod for up to 30 seconds after a restart, and workers would return too late to keep
their tasks.
*/}}
{{- $name := include "stint.name" . }}
{{- $broker := .Values.broker }}
{{- $labels := include "stint.labels" (list . "broker") }}
{{- range until (int $broker.replicas) }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ . }}
  labels: {{ $labels }}
spec:
  #  The brokers become ready only after they have found each other.
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . }}}
  ports:
    - {name: clients, port: 5570}
    - {name: members, port: 5571}
---
{{- end }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ toJson $name }}
  labels: {{ $labels }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {{ $labels }}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ toJson $name }}
  labels: {{ $labels }}
  annotations: {stint/members: "{{ $broker.replicas }}"}
spec:
  serviceName: {{ toJson $name }}
  replicas: {{ $broker.replicas }}
  #  An ordered start would wait for the first broker, which waits for the others.
  podManagementPolicy: Parallel
  selector: {matchLabels: {{ $labels }}}
  template:
    {{- list "broker" (include "stint.brokerPod" .) $broker | include "stint.podTemplate" | nindent 4 }}
  volumeClaimTemplates:
    - metadata: {name: store}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ $broker.storage }}}}
        {{- if hasKey $broker "storageClassName" }}
        storageClassName: {{ toJson $broker.storageClassName }}
        {{- end }}

{{- define "stint.brokerPod" }}
{{- $broker := .Values.broker }}
{{- $labels := include "stint.labels" (list . "broker") }}
metadata:
  labels: {{ $labels }}
spec:
  {{- include "stint.pod" . | nindent 2 }}
  automountServiceAccountToken: false
  #  Closing a large store may take minutes.
  terminationGracePeriodSeconds: 300
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - weight: 100
          podAffinityTerm: {topologyKey: {{ . }}, labelSelector: {matchLabels: {{ $labels }}}}
        {{- end }}
  containers:
    - name: broker
      {{- include "stint.container" (list .) | nindent 6 }}
      command:
        - stint-broker
        - --keys-from=/run/secrets/stint
        {{- if gt (int $broker.replicas) 1 }}
        - --cluster={{ include "stint.endpoints" (list . 5571) }}
        {{- else if not (contains "STINT_BROKER_LIVENESS" (list $broker.env ($broker.podTemplate).spec | toJson)) }}
        #  After a restart, a worker may wait 10 seconds for an answer from the old pod.
        - --liveness=20
        {{- end }}
      #  A broker has half an hour to read its store.
      startupProbe:
        exec: {command: [stint, ping, --member, alive]}
        timeoutSeconds: 6
        periodSeconds: 2
        failureThreshold: 900
      livenessProbe:
        exec: {command: [stint, ping, --member, alive]}
        timeoutSeconds: 6
        failureThreshold: 6
      readinessProbe:
        exec: {command: [stint, ping, --member, ready]}
        timeoutSeconds: 6
        periodSeconds: 5
      volumeMounts:
        {{- include "stint.mounts" . | nindent 8 }}
        - {name: socket, mountPath: /run/stint}
        - {name: store, mountPath: /var/lib/stint}
  volumes:
    {{- include "stint.volumes" (list . "broker") | nindent 4 }}
    - {name: socket, emptyDir: {}}
{{- end }}
