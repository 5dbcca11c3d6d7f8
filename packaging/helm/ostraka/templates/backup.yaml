{{- $backup := .Values.backup }}
{{- if or $backup.schedule $backup.to $backup.claim }}
{{- $secret := required "Backups need backup.secret" $backup.secret }}
{{- if eq (empty $backup.to) (empty $backup.claim) }}
{{- fail "Backups need either backup.to or backup.claim" }}
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
  labels: {{- include "ostraka.labels" . | nindent 4 }}
spec:
  schedule: {{ required "Backups need backup.schedule" $backup.schedule | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A stuck backup would otherwise prevent all later ones.
      activeDeadlineSeconds: {{ $backup.deadlineSeconds | default 86400 | int }}
      template:
        metadata: {{- include "ostraka.jobMetadata" . | nindent 10 }}
        spec:
          {{- include "ostraka.pod" (list . dict) | nindent 10 }}
          {{- with $backup.serviceAccountName }}
          serviceAccountName: {{ quote . }}
          {{- end }}
          automountServiceAccountToken: false
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "ostraka.container" . | nindent 14 }}
              command: [sh, /etc/ostraka/backup.sh]
              args:
                - {{ print "--to=" ($backup.to | default (print "/backups/" .Release.Name)) | quote }}
                - --keep={{ $backup.keep }}
                {{- with $backup.endpoint }}
                - {{ print "--endpoint=" . | quote }}
                {{- end }}
                {{- if $backup.encrypt }}
                - --encryptionKeyFile=/secret/encryption-key
                {{- end }}
                {{- if .Values.tlsSecret }}
                - --tlsCAFile=/tls/ca.crt
                {{- end }}
              env:
                - {name: ROUTERS, value: {{ include "ostraka.routers" . | quote }}}
                {{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" "AWS_REGION" }}
                {{- if not (hasKey $.Values.env .) }}
                - {name: {{ . }}, valueFrom: {secretKeyRef: {name: {{ quote $secret }}, key: {{ . }}, optional: true}}}
                {{- end }}
                {{- end }}
                {{- include "ostraka.env" . | indent 16 }}
              resources: {{ toJson .Values.jobResources }}
              volumeMounts:
                {{- include "ostraka.mounts" . | nindent 16 }}
                {{- if $backup.claim }}
                - {name: backups, mountPath: /backups}
                {{- end }}
          volumes:
            {{- include "ostraka.volumes" (list . $secret) | nindent 12 }}
            {{- with $backup.claim }}
            - {name: backups, persistentVolumeClaim: {claimName: {{ quote . }}}}
            {{- end }}
{{- end }}
