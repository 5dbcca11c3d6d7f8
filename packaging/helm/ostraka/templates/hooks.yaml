{{- $account := print .Release.Name "-hooks" }}
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ $account }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: {{ $account }}}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get, list]}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: {{ $account }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $account }}}
subjects:
  - {kind: ServiceAccount, name: {{ $account }}, namespace: {{ quote .Release.Namespace }}}
{{- range $step, $events := dict "drain" "pre-upgrade,pre-rollback" "roll" "post-install,post-upgrade,post-rollback" }}
---
apiVersion: batch/v1
kind: Job
metadata:
  # Both jobs have one name, so that each replaces any that a timed-out command left running.
  name: {{ $.Release.Name }}-hook
  labels: {{- include "ostraka.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $events }}
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 3
  podFailurePolicy:
    rules:
      - {action: FailJob, onExitCodes: {operator: In, values: [42]}}
  ttlSecondsAfterFinished: 86400
  template:
    metadata: {{- include "ostraka.jobMetadata" $ | nindent 6 }}
    spec:
      {{- include "ostraka.pod" (list $ dict) | nindent 6 }}
      serviceAccountName: {{ $account }}
      restartPolicy: Never
      # As process 1, bash ignores SIGTERM. A replaced job must not keep working.
      terminationGracePeriodSeconds: 1
      containers:
        - name: {{ $step }}
          {{- include "ostraka.container" $ | nindent 10 }}
          command: [sh, /etc/ostraka/start.sh, bash, /etc/ostraka/hook.sh, {{ $step }}]
          env:
            - {name: RELEASE, value: {{ quote $.Release.Name }}}
            - {name: NAMESPACE, value: {{ quote $.Release.Namespace }}}
            - {name: DOMAIN, value: {{ include "ostraka.domain" $ }}}
            - {name: CONFIG_SERVERS, value: {{ include "ostraka.configServers" $ | quote }}}
            - {name: SCHEME, value: {{ empty $.Values.tlsSecret | ternary "http" "https" }}}
            - {name: STEP_TIMEOUT, value: {{ $.Values.rolloutStepSeconds | default 3600 | int | quote }}}
            - {name: SHARDS, value: {{ quote $.Values.shards }}}
            - {name: ZONES, value: {{ toJson $.Values.zones | quote }}}
            {{- include "ostraka.env" $ | indent 12 }}
          resources: {{ toJson $.Values.jobResources }}
          volumeMounts: {{- include "ostraka.mounts" $ | nindent 12 }}
      volumes: {{- include "ostraka.volumes" (list $ $.Values.secret) | nindent 8 }}
{{- end }}
