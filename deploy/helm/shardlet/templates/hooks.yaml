{{- /* Each hook runs the script of its name. */}}
{{- $hooks := dict "test" "test" }}
{{- if int .Values.shards }}{{ $_ := set $hooks "check-drained" "pre-upgrade,pre-rollback" }}{{ end }}
{{- range $script, $events := $hooks }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "shardlet.name" $ }}-{{ $script }}
  labels: {{ include "shardlet.labels" (list $ $script) }}
  annotations:
    helm.sh/hook: {{ $events }}
    {{- /* The test's pod stays for `helm test --logs`. */}}
    helm.sh/hook-delete-policy: before-hook-creation{{ if ne $script "test" }},hook-succeeded{{ end }}
    helm.sh/hook-output-log-policy: hook-failed
spec:
  {{- include "shardlet.pod" $ | nindent 2 }}
    - {name: data, emptyDir: {}}
  {{- with ($.Values.affinity).nodeAffinity }}
  affinity:
    nodeAffinity: {{ toJson . }}
  {{- end }}
  enableServiceLinks: true
  restartPolicy: Never
  activeDeadlineSeconds: 240
  containers:
    - name: shardlet
      {{- include "shardlet.container" (list $ $script) | nindent 6 }}
      command:
        - bash
        - -c
        - | {{- $.Files.Get (printf "scripts/%s.sh" $script) | trim | nindent 10 }}
        - {{ $script }}
      args: [{{ include "shardlet.name" $ }}, {{ quote $.Values.shards }}]
{{- end }}
