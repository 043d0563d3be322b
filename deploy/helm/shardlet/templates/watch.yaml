{{- /*
The notes pass this pod to `kubectl run`. It has the release's credentials and security settings, but it does not belong
to the release, so no upgrade replaces it.
*/}}
{{- define "shardlet.watcher" -}}
apiVersion: v1
spec:
  {{- include "shardlet.pod" . | nindent 2 }}
    - {name: data, emptyDir: {}}
  {{- with (.Values.affinity).nodeAffinity }}
  affinity:
    nodeAffinity: {{ toJson . }}
  {{- end }}
  containers:
    - name: shardlet
      {{- include "shardlet.container" (list . (ternary "watch" "rs0" (gt (int .Values.shards) 0))) | nindent 6 }}
      command: [shardlet, watch, --write]
      stdin: true
      stdinOnce: true
      tty: true
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "shardlet.name" . }}-watch
  labels: {{ include "shardlet.labels" (list . "watch") }}
data:
  pod: {{ include "shardlet.watcher" . | fromYaml | toJson | quote }}
