{{- /* "helm upgrade --reuse-values" from a release without backups lacks these values. */}}
{{- define "xce.backupValues" -}}
{{- $values := dict "keep" 7 "storage" dict }}
{{- range $name, $value := .Values.backup }}
{{- $_ := set $values $name $value }}
{{- end }}
{{- toJson $values }}
{{- end }}

{{- define "xce.backupPod" -}}
{{- $backup := include "xce.backupValues" . | fromJson -}}
metadata:
  labels: {{- include "xce.selector" (list . "backup") | nindent 4 }}
spec:
  {{- include "xce.pod" (list . .Values.controller) | nindent 2 }}
  automountServiceAccountToken: false
  securityContext: {{- include "xce.daemonUser" . | nindent 4 }}
  containers:
    - name: backup
      {{- include "xce.image" . | nindent 6 }}
      args: [/usr/libexec/xce/pod/backup, /var/backups/xce, "{{ int $backup.keep }}"]
      env:
        - {name: XCE_TLS_CA, value: /etc/xce/secret/ca.crt}
        - {name: XCE_TLS_CERT, value: /etc/xce/secret/user-root.crt}
        - {name: XCE_TLS_KEY, value: /etc/xce/secret/user-root.key}
      readinessProbe: # fails once the newest backup is 26 hours old
        exec: {command: [sh, -c, "find /var/backups/xce -name '*.backup' -mmin -1560 | grep -q ."]}
        {{- include "xce.probeTimes" . | nindent 8 }}
      resources: {{ toJson .Values.controller.resources }}
      securityContext: {{- include "xce.unprivileged" . | nindent 8 }}
      volumeMounts:
        {{- include "xce.mounts" . | nindent 8 }}
        - {name: data, mountPath: /var/backups}
        - {name: tmp, mountPath: /tmp}
  volumes:
    {{- include "xce.volumes" (list . "controller") | nindent 4 }}
    - {name: tmp, emptyDir: {}}
{{- end }}

{{- $component := list . "backup" }}
{{- $backup := include "xce.backupValues" . | fromJson }}
{{- if $backup.keep }}
# Not a CronJob: "helm --wait" would wait for its volume, and "kubectl cp" needs a running pod.
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "xce.metadata" $component | nindent 2 }}
spec:
  replicas: 1
  ordinals: {start: 1}
  podManagementPolicy: Parallel # so that an upgrade can replace a pod that is not ready
  serviceName: {{ .Release.Name }}-backup
  selector:
    matchLabels: {{- include "xce.selector" $component | nindent 6 }}
  template: {{- include "xce.patched" (list (include "xce.backupPod" .) $backup) | nindent 4 }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ $backup.storage.size | default "20Gi" }}}}
        {{- with $backup.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
{{- end }}
