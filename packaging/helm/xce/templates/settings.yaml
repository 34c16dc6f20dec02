apiVersion: v1
kind: ConfigMap
metadata: {{- include "xce.metadata" (list . "settings") | nindent 2 }}
data:
  xce.toml: |
    masters = "{{ include "xce.masters" . }}"
    tls_ca = "/etc/xce/ca/ca.crt"
    vouchers = "/run/xce/voucher"
    munge = "off"

    [controller]
    login_hosts = "{{ .Release.Name }}-login"
  {{- range $id := list 1 2 3 }}
  # For --restore and --prepare-join, which serve nothing. On loopback, they need no certificate.
  restore-{{ $id }}.toml: |
    [controller]
    id = {{ $id }}
    peers = "{{ include "xce.peers" $ }}"
    listen = "127.0.0.1:9990"
  {{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "xce.metadata" (list . "users") | nindent 2 }}
data: {{- include "xce.users" . | nindent 2 }}
