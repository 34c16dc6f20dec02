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
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "xce.metadata" (list . "users") | nindent 2 }}
data: {{- include "xce.users" . | nindent 2 }}
