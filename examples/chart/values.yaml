#  The defaults of the chart; stint-kubernetes(7) describes each value.
#  SPDX-License-Identifier: MPL-2.0

#  Required: a name, or {repository, tag, digest, pullPolicy}
image:
imagePullSecrets: []

#  The names of all objects begin with this name, or else with that of the release.
fullnameOverride: ""

broker:
  replicas: 3
  storage: 10Gi
  #  Enough for the broker's default limits: see "Sizing" in stint-operations(7).
  resources: {requests: {cpu: 250m, memory: 512Mi}, limits: {memory: 1Gi}}
  existingSecret: ""
  podTemplate: {}

web:
  existingSecret: ""
  podTemplate: {}

pools: []

#  For the workers of all pools
worker:
  existingSecret: ""
  podTemplate: {}

#  For the supervisors of all pools
supervisor:
  podTemplate: {}

serviceMonitor:
  enabled: false
  labels: {}
  interval: 30s

prometheusRule:
  enabled: false
  labels: {}

networkPolicy:
  enabled: false
  brokerFrom: []
  webFrom: []
