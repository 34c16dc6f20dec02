{{- define "xce.schedulerPod" -}}
{{- $component := list . "scheduler" -}}
metadata:
  labels: {{- include "xce.selector" $component | nindent 4 }}
spec:
  {{- include "xce.pod" (list . .Values.scheduler) | nindent 2 }}
  serviceAccountName: {{ .Release.Name }}-scheduler
  automountServiceAccountToken: {{ not (empty .Values.pools.namespace) }}
  securityContext: {{- include "xce.daemonUser" . | nindent 4 }}
  affinity: {{- include "xce.spread" (append $component false) | nindent 4 }}
  containers:
    - name: scheduler
      {{- include "xce.image" . | nindent 6 }}
      args:
        - xce_scheduler
        - --name=$(POD_NAME)
        - --tls-ca=/etc/xce/secret/ca.crt
        - --tls-cert=/etc/xce/secret/scheduler-$(POD_NAME).crt
        - --tls-key=/etc/xce/secret/scheduler-$(POD_NAME).key
        {{- include "xce.flags" .Values.scheduler.flags | indent 8 }}
      env: {{- include "xce.podName" . | nindent 8 }}
      # A scheduler has no port to probe, and exits if its settings are invalid. That must halt
      # an update, which ignores minReadySeconds in a parallel StatefulSet.
      startupProbe:
        exec: {command: ["true"]}
        initialDelaySeconds: 10
        failureThreshold: 30
        {{- include "xce.probeTimes" . | nindent 8 }}
      resources: {{ toJson .Values.scheduler.resources }}
      securityContext: {{- include "xce.unprivileged" . | nindent 8 }}
      volumeMounts:
        {{- include "xce.mounts" . | nindent 8 }}
        - {name: tmp, mountPath: /tmp}
        {{- if .Values.pools.namespace }}
        - {name: pool, mountPath: /etc/xce/pool}
        {{- end }}
  volumes:
    {{- include "xce.volumes" $component | nindent 4 }}
    - {name: tmp, emptyDir: {}}
    {{- if .Values.pools.namespace }}
    - {name: pool, configMap: {name: {{ .Release.Name }}-pool}}
    {{- end }}
{{- end }}

{{- $component := list . "scheduler" }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "xce.metadata" $component | nindent 2 }}
spec:
  replicas: 2
  ordinals: {start: 1}
  podManagementPolicy: Parallel
  serviceName: {{ .Release.Name }}-scheduler
  selector:
    matchLabels: {{- include "xce.selector" $component | nindent 6 }}
  template:
    {{- include "xce.patched" (list (include "xce.schedulerPod" .) .Values.scheduler) | nindent 4 }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "xce.metadata" $component | nindent 2 }}
