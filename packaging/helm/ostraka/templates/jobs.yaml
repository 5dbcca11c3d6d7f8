{{- include "ostraka.check" . }}

{{/* The account of a job. Takes (list ROOT NAME ANNOTATIONS). */}}
{{- define "ostraka.jobAccount" }}
{{- $root := index . 0 }}
{{- $name := index . 1 }}
{{- $metadata := dict "name" $name "annotations" (index . 2) "labels" (include "ostraka.labels" $root | fromYaml) | toJson }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{ $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{ $metadata }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [list]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, patch]}
  {{- if not (index . 2) }}
  - {apiGroups: [""], resources: [pods], verbs: [list, delete]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{ $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote $root.Release.Namespace }}}
{{- end }}

{{/* Takes (list ROOT STEP). The Secrets may not exist yet when Argo CD first runs the step "prepare". */}}
{{- define "ostraka.jobSpec" }}
{{- $root := index . 0 }}
{{- $step := index . 1 }}
{{- $hook := eq $step "prepare" }}
{{- $name := print $root.Release.Name "-" $step }}
{{- $monitor := and (not $hook) $root.Values.monitoring.secret }}
backoffLimit: 6
podFailurePolicy:
  rules:
    - {action: FailJob, onExitCodes: {operator: In, values: [42]}}
    - {action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}
template:
  metadata: {{- include "ostraka.jobMetadata" (list $root "job") | nindent 4 }}
  spec:
    {{- include "ostraka.pod" $root | nindent 4 }}
    serviceAccountName: {{ $name }}
    restartPolicy: Never
    # As process 1, bash ignores SIGTERM. A replaced job must not keep working.
    terminationGracePeriodSeconds: 1
    containers:
      - name: {{ $step }}
        {{- include "ostraka.container" $root | nindent 8 }}
        command: [bash, /etc/ostraka/{{ $step }}.sh]
        env:
          - {name: RELEASE, value: {{ quote $root.Release.Name }}}
          - {name: NAMESPACE, value: {{ quote $root.Release.Namespace }}}
          - {name: DOMAIN, value: {{ include "ostraka.domain" $root }}}
          - {name: REPLICAS, value: {{ quote $root.Values.replicas }}}
          - {name: RESTORING, value: {{ not (empty $root.Values.restore.from) | quote }}}
          {{- if $hook }}
          - {name: FIXED_VALUES, value: {{ include "ostraka.fixedValues" $root | quote }}}
          - {name: HOW_TO_MOVE, value: {{ include "ostraka.howToMove" $root | quote }}}
          {{- end }}
          {{- include "ostraka.env" $root | indent 10 }}
        resources: {{ toJson $root.Values.jobResources }}
        volumeMounts:
          {{- include "ostraka.mounts" $root | nindent 10 }}
          - {name: secret, mountPath: /secret, readOnly: true}
          {{- if $monitor }}
          - {name: monitor, mountPath: /monitor, readOnly: true}
          {{- end }}
    volumes:
      {{- include "ostraka.volumes" (list $root (ternary $name $root.Release.Name $hook) $hook) | nindent 6 }}
      {{- include "ostraka.keysVolume" (list $root $hook) | nindent 6 }}
      {{- with $monitor }}
      - {name: monitor, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
      {{- end }}
{{- end }}

{{- /* This job runs before anything else is applied, so it brings its own account and files. Argo CD runs it as a PreSync hook. */}}
{{- $prepare := print .Release.Name "-prepare" }}
{{- $hook := dict "helm.sh/hook" "pre-install,pre-upgrade,pre-rollback" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $before := merge (dict "helm.sh/hook-weight" "-1") $hook }}
{{- include "ostraka.jobAccount" (list . $prepare $before) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $prepare }}
  labels: {{- include "ostraka.labels" . | nindent 4 }}
  annotations: {{ toJson $before }}
data: {{- include "ostraka.settings" . | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $prepare }}
  labels: {{- include "ostraka.labels" . | nindent 4 }}
  annotations: {{ merge (dict "helm.sh/hook-output-log-policy" "hook-failed") $hook | toJson }}
spec: {{- include "ostraka.jobSpec" (list . "prepare") | indent 2 }}

{{- /* This job is no hook, because "helm install --wait" would run one only once the pods are ready, and they need it first. */}}
{{- $setup := include "ostraka.jobSpec" (list . "setup") }}
{{- include "ostraka.jobAccount" (list . (print .Release.Name "-setup") dict) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  # A job runs once and cannot be changed, so other values need another name.
  name: {{ .Release.Name }}-setup-{{ print $setup (toJson .Values) | sha256sum | trunc 8 }}
  labels: {{ include "ostraka.toolLabels" (list . "setup") }}
spec: {{- $setup | indent 2 }}
