{{- $component := list . "login" }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "xce.metadata" $component | nindent 2 }}
spec:
  replicas: {{ int .Values.login.replicas }}
  selector:
    matchLabels: {{- include "xce.selector" $component | nindent 6 }}
  template:
    metadata:
      labels: {{- include "xce.selector" $component | nindent 8 }}
    spec:
      {{- include "xce.pod" (list . .Values.login) | nindent 6 }}
      automountServiceAccountToken: false
      dnsConfig: {{- include "xce.dns" . | nindent 8 }}
      containers:
        - name: login
          {{- include "xce.image" . | nindent 10 }}
          args: [/usr/libexec/xce/pod/login, {{ .Release.Name }}-login]
          startupProbe:
            exec: {command: [test, -S, /run/xce/voucher]}
            failureThreshold: 30
            {{- include "xce.probeTimes" . | nindent 12 }}
          resources: {{ toJson .Values.login.resources }}
          volumeMounts: {{- include "xce.hostMounts" . | nindent 12 }}
      volumes: {{- include "xce.hostVolumes" $component | nindent 8 }}
