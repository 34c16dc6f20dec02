{{- define "xce.certificatesPod" -}}
metadata:
  labels: {{- include "xce.selector" (list . "certificates") | nindent 4 }}
spec:
  {{- include "xce.pod" (list . .Values.controller) | nindent 2 }}
  serviceAccountName: {{ .Release.Name }}-certificates
  restartPolicy: OnFailure
  securityContext: {{- include "xce.daemonUser" . | nindent 4 }}
  containers:
    - name: certificates
      {{- include "xce.image" . | nindent 6 }}
      args:
        - /usr/libexec/xce/pod/certificates.py
        - {{ printf "--api-url=%s" .Values.kubernetes.apiUrl | quote }}
        - --namespace={{ .Release.Namespace }}
        - --prefix={{ .Release.Name }}
        - --workers={{ int .Values.worker.replicas }}
        - --days={{ int .Values.certificates.days }}
        - --https-names
        - localhost
        - {{ .Release.Name }}-api
        - {{ include "xce.apiName" . }}
        - {{ include "xce.apiName" . }}.{{ .Values.kubernetes.clusterDomain }}
        {{- include "xce.flags" .Values.apiServer.hostNames | indent 8 }}
      resources: {{ toJson .Values.controller.resources }}
      securityContext: {{- include "xce.unprivileged" . | nindent 8 }}
      volumeMounts: [{name: tmp, mountPath: /tmp}]
  volumes: [{name: tmp, emptyDir: {medium: Memory}}]
{{- end }}

{{- $pod := include "xce.patched" (list (include "xce.certificatesPod" .) .Values.certificates) }}
{{- $job := print "template:" (nindent 2 $pod) }}
# The secrets do not belong to the release, so they outlast it, as the controllers' volumes do.
apiVersion: batch/v1
kind: Job
metadata:
  # A job cannot be changed, so new values make a new one.
  name: {{ .Release.Name }}-certificates-{{ sha256sum $job | trunc 8 }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "xce.selector" (list . "certificates") | nindent 4 }}
spec: {{- $job | nindent 2 }}
---
apiVersion: batch/v1
kind: CronJob
metadata: {{- include "xce.metadata" (list . "certificates") | nindent 2 }}
spec:
  schedule: "23 3 * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec: {{- $job | nindent 6 }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "xce.metadata" (list . "certificates") | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "xce.metadata" (list . "certificates") | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create] # Kubernetes cannot limit this by name
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, patch]
    resourceNames:
      {{- range list "authority" "controller" "scheduler" "worker" "login" "metrics" }}
      - {{ $.Release.Name }}-{{ . }}
      {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "xce.metadata" (list . "certificates") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }}-certificates}
subjects:
  - kind: ServiceAccount
    name: {{ .Release.Name }}-certificates
    namespace: {{ quote .Release.Namespace }}
