{{- include "ostraka.check" . }}
{{- define "ostraka.backupPod" }}
{{- $backup := .Values.backup }}
{{- include "ostraka.pod" . }}
{{- with $backup.serviceAccountName }}
serviceAccountName: {{ quote . }}
{{- end }}
automountServiceAccountToken: false
containers:
  - name: backup
    {{- include "ostraka.container" . | nindent 4 }}
    command: [sh, /etc/ostraka/backup.sh]
    args:
      - {{ print "--to=" ($backup.to | default (print "/backups/" .Release.Name)) | quote }}
      - --keep={{ $backup.keep }}
      {{- if $backup.continuous }}
      - --follow
      {{- end }}
      {{- include "ostraka.archiveArgs" $backup | indent 6 }}
      {{- if .Values.tlsSecret }}
      - --tlsCAFile=/tls/ca.crt
      {{- end }}
    env:
      {{- include "ostraka.archiveEnv" (list . $backup) | indent 6 }}
    resources: {{ toJson .Values.jobResources }}
    volumeMounts:
      {{- include "ostraka.mounts" . | nindent 6 }}
      {{- include "ostraka.archiveMounts" $backup | indent 6 }}
volumes:
  {{- include "ostraka.volumes" (list . .Release.Name false) | nindent 2 }}
  {{- include "ostraka.archiveVolumes" $backup | indent 2 }}
{{- end }}

{{- $backup := .Values.backup }}
{{- if or $backup.schedule $backup.continuous $backup.to $backup.claim }}
{{- $_ := required "Backups need backup.secret" $backup.secret }}
{{- if eq (empty $backup.to) (empty $backup.claim) }}
{{- fail "Backups need either backup.to or backup.claim" }}
{{- end }}
{{- if eq (empty $backup.schedule) (empty $backup.continuous) }}
{{- fail "Backups need either backup.schedule or backup.continuous" }}
{{- end }}
{{- if and $backup.to (eq $backup.to .Values.restore.from) }}
{{- fail "A restored cluster needs a new location for its backups. Change backup.to." }}
{{- end }}
{{- if $backup.continuous }}
{{- $labels := include "ostraka.toolLabels" (list . "backup") | fromJson }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-backup
  labels: {{- include "ostraka.labels" . | nindent 4 }}
spec:
  replicas: 1
  # Only one process may write to a backup location.
  strategy: {type: Recreate}
  selector:
    matchLabels: {{ toJson $labels }}
  template:
    metadata:
      labels: {{ merge dict $labels .Values.podLabels | toJson }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec: {{- include "ostraka.backupPod" . | nindent 6 }}
{{- else }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
  labels: {{- include "ostraka.labels" . | nindent 4 }}
spec:
  schedule: {{ quote $backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A stuck backup would otherwise prevent all later ones.
      activeDeadlineSeconds: {{ int $backup.deadlineSeconds }}
      template:
        metadata: {{- include "ostraka.jobMetadata" (list . "backup") | nindent 10 }}
        spec:
          restartPolicy: Never
          {{- include "ostraka.backupPod" . | nindent 10 }}
{{- end }}
{{- end }}
