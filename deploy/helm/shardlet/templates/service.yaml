{{- include "shardlet.checkUpgrade" . }}
{{- if .Release.IsInstall }}{{ include "shardlet.checkVolumes" . }}{{ else }}{{ include "shardlet.checkShards" . }}{{ end }}
{{- if and .Release.IsUpgrade (not .Values.persistence.enabled) }}{{ include "shardlet.checkMembers" . }}{{ end }}
{{- $labels := include "shardlet.labels" (list . (include "shardlet.components" . | splitList " " | last)) -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "shardlet.name" . }}
  labels: {{ $labels }}
  annotations: {{- include "shardlet.fixed" . | nindent 4 }}
spec:
  selector: {{ $labels }}
  ports: [{name: mongodb, port: 27017}]
  # A cursor or a transaction exists on one router, and a driver continues it on any of its connections.
  sessionAffinity: ClientIP
  sessionAffinityConfig: {clientIP: {timeoutSeconds: 86400}}
