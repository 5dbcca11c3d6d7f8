{{/* How a container reaches a backup location. ARCHIVE is the value "backup" or "restore". */}}

{{/* Takes ARCHIVE. */}}
{{- define "ostraka.archiveArgs" -}}
{{- with .endpoint }}
- {{ print "--endpoint=" . | quote }}
{{- end }}
{{- if .encrypt }}
- --encryptionKeyFile=/archive-secret/encryption-key
{{- end }}
{{- range .extraArgs }}
- {{ quote . }}
{{- end }}
{{- end }}

{{/* Takes (list ROOT ARCHIVE). */}}
{{- define "ostraka.archiveEnv" -}}
{{- $root := index . 0 }}
{{- $secret := (index . 1).secret }}
{{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" "AWS_REGION" }}
{{- if and $secret (not (hasKey $root.Values.env .)) }}
- {name: {{ . }}, valueFrom: {secretKeyRef: {name: {{ quote $secret }}, key: {{ . }}, optional: true}}}
{{- end }}
{{- end }}
{{- include "ostraka.env" $root }}
{{- end }}

{{/* Takes ARCHIVE. */}}
{{- define "ostraka.archiveMounts" -}}
{{- if .secret }}
- {name: archive-secret, mountPath: /archive-secret, readOnly: true}
{{- end }}
{{- if .claim }}
- {name: backups, mountPath: /backups, readOnly: {{ hasKey . "from" }}}
{{- end }}
{{- end }}

{{/* Takes ARCHIVE. */}}
{{- define "ostraka.archiveVolumes" -}}
{{- with .secret }}
- {name: archive-secret, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
{{- end }}
{{- with .claim }}
- {name: backups, persistentVolumeClaim: {claimName: {{ quote . }}}}
{{- end }}
{{- end }}
