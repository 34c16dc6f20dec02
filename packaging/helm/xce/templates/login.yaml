{{- define "xce.loginPod" -}}
{{- $component := list . "login" -}}
metadata:
  labels: {{- include "xce.selector" $component | nindent 4 }}
spec:
  {{- include "xce.pod" (list . .Values.login) | nindent 2 }}
  automountServiceAccountToken: false
  dnsConfig: {{- include "xce.dns" . | nindent 4 }}
  containers:
    - name: login
      {{- include "xce.image" . | nindent 6 }}
      args: [/usr/libexec/xce/pod/login, {{ .Release.Name }}-login]
      startupProbe:
        exec: {command: [test, -S, /run/xce/voucher]}
        failureThreshold: 30
        {{- include "xce.probeTimes" . | nindent 8 }}
      resources: {{ toJson .Values.login.resources }}
      volumeMounts: {{- include "xce.hostMounts" . | nindent 8 }}
  volumes: {{- include "xce.hostVolumes" $component | nindent 4 }}
{{- end }}

{{- $component := list . "login" }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "xce.metadata" $component | nindent 2 }}
spec:
  replicas: {{ int .Values.login.replicas }}
  selector:
    matchLabels: {{- include "xce.selector" $component | nindent 6 }}
  template: {{- include "xce.patched" (list (include "xce.loginPod" .) .Values.login) | nindent 4 }}
