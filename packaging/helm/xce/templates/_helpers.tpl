{{/* A template that takes a list gets the root context first. */}}

{{/* Takes a component's name. */}}
{{- define "xce.selector" -}}
app.kubernetes.io/name: xce
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* The name, namespace and labels of a component's object. */}}
{{- define "xce.metadata" -}}
name: {{ (first .).Release.Name }}-{{ last . }}
namespace: {{ quote (first .).Release.Namespace }}
labels: {{- include "xce.selector" . | nindent 2 }}
{{- end }}

{{/* Takes a controller's ID. */}}
{{- define "xce.address" -}}
{{ (first .).Release.Name }}-controller-{{ last . }}.{{ (first .).Release.Namespace }}.svc:9990
{{- end }}

{{- define "xce.masters" -}}
{{- range $id := list 1 2 3 -}}
{{ if gt $id 1 }},{{ end }}{{ include "xce.address" (list $ $id) }}
{{- end }}
{{- end }}

{{- define "xce.peers" -}}
{{- range $id := list 1 2 3 -}}
{{ if gt $id 1 }},{{ end }}{{ $id }}={{ include "xce.address" (list $ $id) }}
{{- end }}
{{- end }}

{{- define "xce.apiName" -}}
{{ .Release.Name }}-api.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "xce.image" -}}
{{- $tag := .Values.image.tag | default .Chart.AppVersion -}}
image: {{ printf "%s:%s" .Values.image.repository $tag | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- end }}

{{/* What all pods have in common. Takes a component's values. */}}
{{- define "xce.pod" -}}
# The links would be XCE_* variables, which the daemons read as settings.
enableServiceLinks: false
{{- with (first .).Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with (last .).nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with (last .).tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The security context of a pod whose daemons run as the image's user "xce". */}}
{{- define "xce.daemonUser" -}}
runAsNonRoot: true
runAsUser: 900
runAsGroup: 900
fsGroup: 900
fsGroupChangePolicy: OnRootMismatch
seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* The security context of such a daemon's container. */}}
{{- define "xce.unprivileged" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end }}

{{/* Prefers separate nodes and zones. Takes a component's name, and whether nodes must differ. */}}
{{- define "xce.spread" -}}
{{- $selector := dict "matchLabels" (include "xce.selector" (initial .) | fromYaml) }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector }}
{{- $zone := dict "topologyKey" "topology.kubernetes.io/zone" "labelSelector" $selector -}}
podAntiAffinity:
  {{- if last . }}
  requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
  {{- end }}
  preferredDuringSchedulingIgnoredDuringExecution:
    - {weight: 100, podAffinityTerm: {{ toJson $term }}}
    - {weight: 100, podAffinityTerm: {{ toJson $zone }}}
{{- end }}

{{- define "xce.probeTimes" -}}
periodSeconds: {{ int .Values.probes.periodSeconds }}
timeoutSeconds: {{ int .Values.probes.timeoutSeconds }}
{{- end }}

{{- define "xce.podName" -}}
- name: POD_NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
{{- end }}

{{/* Takes a list of flags, and continues a list of arguments. */}}
{{- define "xce.flags" -}}
{{- range . }}
- {{ quote . }}
{{- end }}
{{- end }}

{{/* A component's secret, the settings and the users. Takes the component's name. */}}
{{- define "xce.volumes" -}}
{{- $name := (first .).Release.Name -}}
- name: xce-secret
  secret: {secretName: {{ $name }}-{{ last . }}, defaultMode: 288} # 0440
- name: xce-settings
  configMap: {name: {{ $name }}-settings}
- name: xce-users
  configMap: {name: {{ $name }}-users}
{{- end }}

{{- define "xce.mounts" -}}
- {name: xce-secret, mountPath: /etc/xce/secret}
- {name: xce-settings, mountPath: /etc/xce/xce.toml, subPath: xce.toml}
- {name: xce-users, mountPath: /var/lib/extrausers}
{{- end }}

{{/* The volumes of the login pod or a worker. Takes the component's name. */}}
{{- define "xce.hostVolumes" -}}
{{ include "xce.volumes" . }}
# Users must be able to read this file of the secret, and no other.
- name: xce-ca
  secret:
    secretName: {{ (first .).Release.Name }}-{{ last . }}
    items: [{key: ca.crt, path: ca.crt}]
{{- range (first .).Values.volumes }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "xce.hostMounts" -}}
{{ include "xce.mounts" . }}
- {name: xce-ca, mountPath: /etc/xce/ca}
{{- range .Values.volumeMounts }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{/* A worker's mount of /dev/shm, unless the site has one. A container's own has only 64 MiB. */}}
{{- define "xce.shmMount" -}}
{{- $paths := list }}
{{- range .Values.volumeMounts }}
{{- $paths = append $paths (clean (toString .mountPath)) }}
{{- end }}
{{- if not (has "/dev/shm" $paths) -}}
- {name: xce-shm, mountPath: /dev/shm}
{{- end }}
{{- end }}

{{/* The size of that mount in MiB. Takes the values of the workers or of the pools. */}}
{{- define "xce.shmMiB" -}}
{{- int (default 256 .shmMiB) }}
{{- end }}

{{/* That volume, unless the site has its own. Takes the root and the same values. */}}
{{- define "xce.shmVolume" -}}
{{- if include "xce.shmMount" (first .) -}}
- {name: xce-shm, emptyDir: {medium: Memory, sizeLimit: {{ include "xce.shmMiB" (last .) }}Mi}}
{{- end }}
{{- end }}

{{/* Lets the short names of hosts resolve. */}}
{{- define "xce.dns" -}}
{{- $domain := .Values.kubernetes.clusterDomain -}}
searches:
  - {{ .Release.Name }}-worker.{{ .Release.Namespace }}.svc.{{ $domain }}
  {{- with .Values.pools.namespace }}
  - {{ $.Release.Name }}-pool.{{ . }}.svc.{{ $domain }}
  {{- end }}
{{- end }}

{{/* The time that packaging/image/pod/common.sh needs. Takes the time for jobs to finish. */}}
{{- define "xce.graceSeconds" -}}
{{ add (int .) 180 }}
{{- end }}

{{/* A worker's annotations. Takes the values of the workers or of the pools, and the defaults. */}}
{{- define "xce.workerAnnotations" -}}
{{- /* An autoscaler waits only minutes for a pod, so it would kill the jobs. */}}
{{- $stay := dict "cluster-autoscaler.kubernetes.io/safe-to-evict" "false" }}
{{- $_ := set $stay "karpenter.sh/do-not-disrupt" "true" }}
{{- mergeOverwrite $stay (last .) ((first .).podAnnotations | default dict) | toJson }}
{{- end }}

{{/* The data of the ConfigMap of users, in the format of libnss-extrausers. */}}
{{- define "xce.users" -}}
passwd: |
  {{- range .Values.users }}
  {{ .name }}:*:{{ int .uid }}:{{ int .uid }}::/home/{{ .name }}:/bin/bash
  {{- end }}
group: |
  {{- range .Values.users }}
  {{ .name }}:*:{{ int .uid }}:
  {{- end }}
{{- end }}
