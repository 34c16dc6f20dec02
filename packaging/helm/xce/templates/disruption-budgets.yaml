{{- $workers := .Values.worker.maxUnavailable }}
{{- range $name, $most := dict "controller" 1 "scheduler" 1 "worker" $workers }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "xce.metadata" (list $ $name) | nindent 2 }}
spec:
  maxUnavailable: {{ int $most }}
  selector:
    matchLabels: {{- include "xce.selector" (list $ $name) | nindent 6 }}
{{- end }}
