{{/*
A template takes the root context, or a list of that context and a component. The components with daemons are cfg, sh1,
sh2 and so on, and mongos. A plain replica set has only rs0.
*/}}

{{/*
The prefix of all names. A StatefulSet's name has at most 52 characters, and a Service's name begins with a letter and has
no dots. If the release's name must be changed for that, a hash keeps it unique.
*/}}
{{- define "shardlet.name" -}}
{{- $name := printf "%s-%s" .Release.Name .Chart.Name -}}
{{- if regexMatch "^[a-z][a-z0-9-]{0,44}$" $name -}}
{{ $name }}
{{- else -}}
{{ regexReplaceAll "^[^a-z]+" (lower $name | replace "." "-") "" | trunc 36 }}-{{ sha256sum $name | trunc 8 }}
{{- end -}}
{{- end }}

{{- define "shardlet.labels" -}}
{{- $ := first . -}}
{{ dict "app.kubernetes.io/name" $.Chart.Name "app.kubernetes.io/instance" $.Release.Name "app.kubernetes.io/component" (last .) | toJson }}
{{- end }}

{{/* The components with daemons, separated by spaces. The last one serves the clients. */}}
{{- define "shardlet.components" -}}
{{ if int .Values.shards }}cfg {{ range until (int .Values.shards) }}sh{{ add1 . }} {{ end }}mongos{{ else }}rs0{{ end }}
{{- end }}

{{/*
The addresses of a component's daemons. A member's address has the namespace, because drivers in other namespaces connect
to it. A router registers itself under its host name.
*/}}
{{- define "shardlet.hosts" -}}
{{- $ := first . }}{{ $component := last . }}{{ $router := eq $component "mongos" -}}
{{- range until (ternary $.Values.routers $.Values.members $router | int) -}}
{{ if . }},{{ end }}{{ include "shardlet.name" $ }}-{{ $component }}-{{ . }}{{ if not $router }}.{{ $.Release.Namespace }}.svc{{ end }}:27017
{{- end -}}
{{- end }}

{{/* The fields that all pods have. The list of volumes comes last, so that the caller can extend it. */}}
{{- define "shardlet.pod" -}}
automountServiceAccountToken: false
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
volumes:
  - {name: tmp, emptyDir: {}}
  {{- with .Values.auth.existingSecret }}
  - name: auth
    secret:
      secretName: {{ quote . }}
      items: [{key: username, path: username}, {key: password, path: password}, {key: key, path: key}]
  {{- end }}
{{- end }}

{{/* The fields that all containers have. A member's fields do not depend on the number of shards or routers. */}}
{{- define "shardlet.container" -}}
{{- $ := first . }}{{ $component := last . -}}
image: {{ printf "%s:%s" $.Values.image.repository $.Values.image.tag | quote }}
imagePullPolicy: {{ $.Values.image.pullPolicy }}
resources: {{ toJson ($.Values.resources | default dict) }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
terminationMessagePolicy: FallbackToLogsOnError
env:
  - {name: SHARDLET_POD_NAMESPACE, value: {{ quote $.Release.Namespace }}}
  - name: SHARDLET_COMPOSE_ROUTERS
    value: {{ if has $component (list "mongos" "rs0") }}{{ include "shardlet.hosts" . }}{{ else }}{{ include "shardlet.name" $ }}:27017{{ end }}
  {{- if int $.Values.shards }}
  - name: SHARDLET_COMPOSE_CONFIG_SERVERS
    value: {{ include "shardlet.hosts" (list $ "cfg") }}
  {{- end }}
  {{- if $.Values.auth.existingSecret }}
  - {name: MONGO_INITDB_ROOT_USERNAME_FILE, value: /auth/username}
  - {name: MONGO_INITDB_ROOT_PASSWORD_FILE, value: /auth/password}
  {{- end }}
volumeMounts:
  - {name: data, mountPath: /data}
  - {name: tmp, mountPath: /tmp}
  {{- if $.Values.auth.existingSecret }}
  - {name: auth, mountPath: /auth, readOnly: true}
  {{- end }}
{{- end }}
