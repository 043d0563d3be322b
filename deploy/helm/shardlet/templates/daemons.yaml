{{- range $component := include "shardlet.components" . | splitList " " }}
{{- $name := printf "%s-%s" (include "shardlet.name" $) $component }}
{{- $labels := include "shardlet.labels" (list $ $component) }}
{{- $router := eq $component "mongos" }}
{{- $replicas := ternary $.Values.routers $.Values.members $router | int }}
{{- $persistent := and $.Values.persistence.enabled (not $router) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  replicas: {{ $replicas }}
  serviceName: {{ $name }}
  podManagementPolicy: Parallel # no member is ready before a majority runs
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $labels }}
    spec:
      {{- include "shardlet.pod" $ | nindent 6 }}
        {{- if not $persistent }}
        - {name: data, emptyDir: {}}
        {{- end }}
      enableServiceLinks: false
      shareProcessNamespace: true # as process 1, the daemon would ignore SIGKILL and SIGSTOP from `kubectl exec`
      affinity:
        {{- with $.Values.affinity }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- if not (hasKey ($.Values.affinity | default dict) "podAntiAffinity") }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{ $labels }}
        {{- end }}
      containers:
        - name: shardlet
          {{- include "shardlet.container" (list $ $component) | nindent 10 }}
          {{- if $.Values.auth.existingSecret }}
          # A daemon rejects a key file that its group can read, as it can read every file of a Secret.
          command:
            - bash
            - -ec
            - |
              (umask 077 && cat /auth/key >/dev/shm/key)
              {{- if not (has $component (list "cfg" "rs0")) }}
              unset MONGO_INITDB_ROOT_{USERNAME,PASSWORD}_FILE # only the config servers store users
              {{- end }}
              exec docker-entrypoint.sh "$@" --keyFile=/dev/shm/key --setParameter=enableLocalhostAuthBypass=false
            - start
          {{- end }}
          args:
            {{- if $router }}
            - mongos
            - --configdb=cfg/{{ include "shardlet.hosts" (list $ "cfg") }}
            {{- $shards := list }}
            {{- range include "shardlet.components" $ | splitList " " | rest | initial }}
            {{- $shards = append $shards (printf "%s/%s" . (include "shardlet.hosts" (list $ .))) }}
            {{- end }}
            - --addShards={{ join ";" $shards }}
            - --liveViewForwarded
            {{- else }}
            - mongod
            {{- if ne $component "rs0" }}
            - {{ eq $component "cfg" | ternary "--configsvr" "--shardsvr" }}
            {{- end }}
            - --replSet={{ $component }}
            - --initiate={{ include "shardlet.hosts" (list $ $component) }}
            {{- end }}
            - --port=27017
            - --bind_ip_all
            - --setParameter=enableTestCommands={{ $.Values.faults }}
            {{- if $.Values.rollbacks }}
            - --setParameter=rollbacks=true
            {{- else }}
            - --setParameter=realisticFailures={{ $.Values.realistic }}
            {{- end }}
          ports: [{name: mongodb, containerPort: 27017}]
          # The startup probe only polls faster. No probe restarts a daemon, because that repairs no replica set,
          # and a member can take any time to rebuild its indexes. The probe's output then shows its progress.
          startupProbe:
            exec: {command: [shardlet, ready]}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 1000000
          readinessProbe:
            exec: {command: [shardlet, ready]}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          {{- if $router }}
          # A driver retries once, so the router must have left the Service before it rejects requests.
          lifecycle:
            preStop:
              exec: {command: [sleep, "3"]}
          {{- end }}
  {{- if $persistent }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        annotations:
          shardlet/layout: {{ include "shardlet.layout" $ | quote }}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ $.Values.persistence.size }}}}
        {{- with $.Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
  {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  {{- /* A set of one or two members has no spare member. It blocks a drain only if the outage would be permanent. */}}
  maxUnavailable: {{ if and (include "shardlet.fragile" $) (not $router) }}0{{ else }}{{ div (sub $replicas 1) 2 | max 1 }}{{ end }}
  selector:
    matchLabels: {{ $labels }}
{{- /* Each pod has a Service with a fixed address. With a headless Service, DNS caches would hide a new pod for 30 seconds. */}}
{{- range until $replicas }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ . }}
  labels: {{ $labels }}
spec:
  selector: {statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . }}}
  ports: [{name: mongodb, port: 27017}]
  publishNotReadyAddresses: true
{{- end }}
{{- end }}
