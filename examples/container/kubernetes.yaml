#  A broker with its page and metrics, and its workers, in Kubernetes.
#  SPDX-License-Identifier: MPL-2.0
#
#  Push the image to a registry that the cluster can reach, and write its name there in place
#  of each "image: stint". The connections need keys. Make them on any machine with stint, and
#  store them as secrets:
#
#      export STINT_KEYS=$PWD/keys
#      stint key init --listen 'tcp://*:5570' --address tcp://stint:5570
#      stint key new worker --role worker --out worker.key
#      stint key new ann --out ann.key
#      kubectl create secret generic stint-keys --from-file=keys
#      kubectl create secret generic stint-worker --from-file=worker.key
#      kubectl apply -f kubernetes.yaml
#
#  stint accepts only key files that no other user can read, and Kubernetes cannot mount a
#  secret in this way. So each pod copies them first. After a change of the keys, replace the
#  secret and restart the broker: kubectl rollout restart statefulset stint
#
#  The page, with all rights: kubectl port-forward stint-0 7119, then http://127.0.0.1:7119/
---
apiVersion: v1
kind: Service
metadata:
  name: stint
spec:
  selector: {app: stint}
  #  The broker must be reachable also while only its page is not ready.
  publishNotReadyAddresses: true
  ports:
    - {name: broker, port: 5570}
    - {name: metrics, port: 7119}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: stint
spec:
  serviceName: stint
  replicas: 1  # one broker; for a cluster of three see stint-cluster(7)
  selector: {matchLabels: {app: stint}}
  template:
    metadata:
      labels: {app: stint}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "7119"}
    spec:
      securityContext:
        runAsUser: 900
        runAsGroup: 900
        runAsNonRoot: true
        fsGroup: 900
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      #  The broker needs 5 seconds if tasks run, and longer to close a large store.
      terminationGracePeriodSeconds: 300
      initContainers:
        - name: keys
          image: stint
          command: [sh, -c, 'install -d -m 700 /keys/broker && install -m 600 /secret/*.key /keys/broker']
          securityContext: &restricted
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: secret, mountPath: /secret}
            - {name: keys, mountPath: /keys}
      containers:
        - name: broker
          image: stint
          command: [stint-broker, --keys, /keys/broker]
          ports: [{containerPort: 5570}]
          #  Reading a large store may take minutes
          startupProbe: {exec: {command: [stint, ping]}, timeoutSeconds: 6, failureThreshold: 180}
          readinessProbe: {exec: {command: [stint, ping]}, timeoutSeconds: 6}
          #  A restart does not help a stalled disk, which only ping reports as a failure
          livenessProbe: {exec: {command: [stint, status]}, timeoutSeconds: 6, failureThreshold: 6}
          #  256 MiB of payloads (limits/memory in the settings), as much again while results are
          #  sent, and 150 bytes for each task
          resources: {requests: {cpu: 500m, memory: 512Mi}, limits: {memory: 1Gi}}
          securityContext: *restricted
          volumeMounts:
            - {name: store, mountPath: /var/lib/stint}
            - {name: keys, mountPath: /keys}
            - {name: socket, mountPath: /run/stint}
        - name: web
          image: stint
          command: [stint-web, --listen, '0.0.0.0:7119', --open-metrics, --token-file, /run/stint/web-token]
          ports: [{containerPort: 7119}]
          livenessProbe: {httpGet: {path: /livez, port: 7119}}
          resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 256Mi}}
          securityContext: *restricted
          volumeMounts: [{name: socket, mountPath: /run/stint}]
      volumes:
        - {name: secret, secret: {secretName: stint-keys, defaultMode: 0440}}
        - {name: keys, emptyDir: {medium: Memory}}
        - {name: socket, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: store}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: stint-upper
spec:
  replicas: 2  # for an autoscaler on the metric stint_slots_wanted see stint-web(1)
  selector: {matchLabels: {app: stint-upper}}
  template:
    metadata: {labels: {app: stint-upper}}
    spec:
      securityContext:
        runAsUser: 900
        runAsGroup: 900
        runAsNonRoot: true
        fsGroup: 900
        seccompProfile: {type: RuntimeDefault}
      #  A worker that is told to stop takes no more tasks and finishes those that it has. What
      #  still runs after this time is run again by other workers.
      terminationGracePeriodSeconds: 3600
      containers:
        - name: worker
          image: stint  # FROM stint, with the programs of your tasks
          command:
            - sh
            - -c
            - >-
              install -m 600 /secret/worker.key /tmp/worker.key &&
              exec stint-worker upper --slots 4 --key-file /tmp/worker.key --exec 'tr a-z A-Z'
          #  Tasks can ask for the machine, as with --prefers host=NAME
          env: [{name: STINT_HOST, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: secret, mountPath: /secret}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: secret, secret: {secretName: stint-worker, defaultMode: 0440}}
        - {name: tmp, emptyDir: {}}
