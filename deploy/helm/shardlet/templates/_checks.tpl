{{/*
Rejects values that do not fit the installed release, or the volumes of an earlier one. A rollback renders no template,
but the only dangerous difference between two revisions is their number of shards. The hook check-drained covers that, and
it verifies the value `drained`.
*/}}

{{/* The values that the stored data depends on. Each volume claim has them as an annotation. */}}
{{- define "shardlet.layout" -}}
members={{ .Values.members }}, shards{{ if int .Values.shards }}>0{{ else }}=0{{ end }}, persistence.enabled={{ .Values.persistence.enabled }}
{{- end }}

{{/* Is not empty if a replica set would lose its data or its majority for good when one pod is replaced. */}}
{{- define "shardlet.fragile" -}}
{{ if and (not .Values.persistence.enabled) (lt (int .Values.members) 3) }}true{{ end }}
{{- end }}

{{/* The annotations of the clients' Service, which an upgrade must not change. */}}
{{- define "shardlet.fixed" -}}
shardlet/layout: {{ include "shardlet.layout" . | quote }}
shardlet/secret: {{ printf "auth.existingSecret=%q" .Values.auth.existingSecret | quote }}
{{- if .Values.persistence.enabled }}
shardlet/volumes: {{ printf "persistence.size=%s, persistence.storageClass=%q" .Values.persistence.size .Values.persistence.storageClass | quote }}
{{- else if include "shardlet.fragile" . }}
shardlet/pods: {{ list .Chart.Version (omit .Values "shards" "routers" "drained" "global") | toJson | sha256sum | quote }}
{{- end }}
{{- end }}

{{- define "shardlet.checkUpgrade" -}}
{{- $copy := "Install a second release, and copy the data with mongodump and mongorestore." -}}
{{- $reinstall := ternary "Run 'helm uninstall --wait', which keeps the volumes, and install the release again with the new value." $copy .Values.persistence.enabled -}}
{{- $advice := dict
  "shardlet/layout" (print "That would lose data or a replica set's majority. " $copy)
  "shardlet/secret" (print "Daemons with different keys reject each other, so all of them must restart at once. " $reinstall)
  "shardlet/volumes" (print "To enlarge the volumes, edit their claims. Any other change needs new volumes. " $copy) -}}
{{- $installed := lookup "v1" "Service" .Release.Namespace (include "shardlet.name" .) | dig "metadata" "annotations" dict -}}
{{- range $key, $new := include "shardlet.fixed" . | fromYaml -}}
  {{- $old := get $installed $key | default $new -}}
  {{- if and (ne $old $new) (eq $key "shardlet/pods") -}}
    {{- fail (print "This upgrade would replace the members' pods. Without persistence, a replica set of fewer than three members would lose its data or its majority. " $copy) -}}
  {{- else if ne $old $new -}}
    {{- fail (printf "The release has (%s), and an upgrade cannot change that to (%s). %s If you did not intend this change, add --reuse-values." $old $new (get $advice $key)) -}}
  {{- end -}}
{{- end -}}
{{- end }}

{{- define "shardlet.checkShards" -}}
{{- $pattern := printf "^%s-sh[0-9]+$" (include "shardlet.name" .) -}}
{{- $allowed := concat (include "shardlet.components" . | splitList " ") (.Values.drained | default list) -}}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items -}}
  {{- $set := splitList "-" .metadata.name | last -}}
  {{- if and (regexMatch $pattern .metadata.name) (not (has $set $allowed)) -}}
    {{- fail (printf "shards=%v would delete the shard %s. Drain it first: repeat db.adminCommand({removeShard: '%[2]s'}) until its state is 'completed', and run movePrimary for each database in dbsToMove. Then list it in the value drained, as in --set 'drained={%[2]s}'. If you did not intend this change, add --reuse-values." $.Values.shards $set) -}}
  {{- end -}}
{{- end -}}
{{- end }}

{{/*
A rolling update deletes the last pod of a set at once, even if another member is missing. If that pod is not ready, its
deletion does no harm, and the upgrade may be its repair.
*/}}
{{- define "shardlet.checkMembers" -}}
{{- $revisions := dict -}}{{/* of the ready pods, by name */}}
{{- range $pod := (lookup "v1" "Pod" .Release.Namespace "").items -}}
  {{- range dig "status" "conditions" list $pod -}}
    {{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) -}}
      {{- $_ := dig "labels" "controller-revision-hash" "" $pod.metadata | set $revisions $pod.metadata.name -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- range without (include "shardlet.components" . | splitList " ") "mongos" -}}
  {{- $set := printf "%s-%s" (include "shardlet.name" $) . -}}
  {{- $last := get $revisions (printf "%s-%d" $set (sub $.Values.members 1)) -}}
  {{- range until (int $.Values.members) -}}
    {{- if and $last (ne $last (get $revisions (printf "%s-%d" $set .))) -}}
      {{- fail (printf "The pod %s-%d is not ready, or is being replaced. Without persistence, its replica set could lose its majority permanently in an upgrade. Repair the pod if necessary, and repeat the upgrade after this command has succeeded: kubectl -n %s rollout status statefulset %[1]s" $set . $.Release.Namespace) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end }}

{{- define "shardlet.checkVolumes" -}}
{{- $layout := include "shardlet.layout" . -}}
{{- $delete := printf "kubectl -n %s delete pvc -l app.kubernetes.io/name=%s,app.kubernetes.io/instance=%s" .Release.Namespace .Chart.Name .Release.Name -}}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items -}}
  {{- $old := dig "annotations" "shardlet/layout" "" .metadata -}}
  {{- $set := dig "labels" "app.kubernetes.io/component" "" .metadata -}}
  {{- if and $old (regexMatch (printf "^data-%s-%s-[0-9]$" (include "shardlet.name" $) $set) .metadata.name) (not .metadata.deletionTimestamp) -}}
    {{- if ne $old $layout -}}
      {{- fail (printf "An earlier release has left volumes for (%s), which do not fit (%s). Use the earlier values, or delete the data: %s" $old $layout $delete) -}}
    {{- else if not (include "shardlet.components" $ | splitList " " | has $set) -}}
      {{- fail (printf "An earlier release has left the volumes of the shard %s. Raise the value shards. If that shard was drained with removeShard, delete its volumes instead: %s,app.kubernetes.io/component=%s" $set $delete $set) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end }}
