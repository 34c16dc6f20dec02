{{- define "xce.poolPod" -}}
{{- $pools := .Values.pools -}}
metadata:
  labels: {{- include "xce.selector" (list . "pool") | nindent 4 }}
  {{- /* By its label, Argo CD can take such a pod for a leftover of the release. */}}
  {{- $argo := dict "argocd.argoproj.io/sync-options" "Prune=false" }}
  {{- $_ := set $argo "argocd.argoproj.io/compare-options" "IgnoreExtraneous" }}
  annotations: {{ include "xce.workerAnnotations" (list $pools $argo) }}
spec:
  {{- include "xce.pod" (list . $pools) | nindent 2 }}
  subdomain: {{ .Release.Name }}-pool
  terminationGracePeriodSeconds: {{ include "xce.graceSeconds" $pools.drainSeconds }}
  dnsConfig: {{- include "xce.dns" . | nindent 4 }}
  containers:
    - name: worker
      {{- include "xce.image" . | nindent 6 }}
      args: {{ toJson $pools.flags }}
      env:
        - {name: DRAIN_SECONDS, value: "{{ int $pools.drainSeconds }}"}
        - {name: CLEAN_SHM, value: "{{ not (empty (include "xce.shmMount" .)) }}"}
      resources: {requests: {{ toJson $pools.requests }}}
      volumeMounts:
        - {name: xce-users, mountPath: /var/lib/extrausers}
        {{- include "xce.shmMount" . | nindent 8 }}
        {{- range .Values.volumeMounts }}
        - {{ toJson . }}
        {{- end }}
  volumes:
    - {name: xce-users, configMap: {name: {{ .Release.Name }}-pool}}
    {{- include "xce.shmVolume" (list . $pools) | nindent 4 }}
    {{- range .Values.volumes }}
    - {{ toJson . }}
    {{- end }}
{{- end }}

{{- with $namespace := .Values.pools.namespace }}
{{- $metadata := include "xce.metadata" (list $ "pool") }}
# The provider's pod_template, which the schedulers have at /etc/xce/pool/pod.yaml.
apiVersion: v1
kind: ConfigMap
metadata: {{- $metadata | nindent 2 }}
data:
  pod.yaml: | {{- include "xce.patched" (list (include "xce.poolPod" $) $.Values.pools) | nindent 4 }}
{{- $metadata = set (fromYaml $metadata) "namespace" $namespace | toYaml }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- $metadata | nindent 2 }}
data: {{- include "xce.users" $ | nindent 2 }}
---
# Gives each host a name in DNS.
apiVersion: v1
kind: Service
metadata: {{- $metadata | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "xce.selector" (list $ "pool") | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [create, delete, list]}
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $.Release.Name }}-pool}
subjects:
  - kind: ServiceAccount
    name: {{ $.Release.Name }}-scheduler
    namespace: {{ quote $.Release.Namespace }}
{{- end }}
