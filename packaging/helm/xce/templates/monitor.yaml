{{- if .Values.metrics.serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}-metrics
  namespace: {{ quote .Release.Namespace }}
  {{- $labels := include "xce.selector" (list . "metrics") | fromYaml }}
  labels: {{ merge dict .Values.metrics.labels $labels | toJson }}
spec:
  selector:
    matchLabels: {{- include "xce.selector" (list . "api") | nindent 6 }}
  endpoints:
    {{- range $job, $path := dict "xce" "/metrics" "xce-controllers" "/metrics/controller" }}
    - port: https
      path: {{ $path }}
      scheme: https
      authorization:
        credentials: {name: {{ $.Release.Name }}-metrics, key: token}
      tlsConfig:
        serverName: {{ include "xce.apiName" $ }}
        ca:
          secret: {name: {{ $.Release.Name }}-metrics, key: ca.crt}
      # The names that XCE's alerts and dashboards expect.
      relabelings: [{targetLabel: job, replacement: {{ $job }}}]
    {{- end }}
{{- end }}
