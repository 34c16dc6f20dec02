{{- define "xce.workerPod" -}}
{{- $component := list . "worker" }}
{{- $worker := .Values.worker }}
{{- $shmMiB := ternary "0" (include "xce.shmMiB" $worker) (empty (include "xce.shmMount" .)) -}}
metadata:
  labels: {{- include "xce.selector" $component | nindent 4 }}
  annotations: {{ include "xce.workerAnnotations" (list $worker dict) }}
spec:
  {{- include "xce.pod" (list . $worker) | nindent 2 }}
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: {{ include "xce.graceSeconds" $worker.drainSeconds }}
  dnsConfig: {{- include "xce.dns" . | nindent 4 }}
  containers:
    - name: worker
      {{- include "xce.image" . | nindent 6 }}
      args:
        - /usr/libexec/xce/pod/worker
        - --cpus={{ int $worker.cpus }}
        - --memory-mb={{ int $worker.memoryMiB }}
        - --gres=gpu{{ with $worker.gpuType }}:{{ . }}{{ end }}:{{ int $worker.gpus }}
        {{- include "xce.flags" $worker.flags | indent 8 }}
      env:
        - {name: DRAIN_SECONDS, value: "{{ int $worker.drainSeconds }}"}
        {{- $usual := ternary "" "/usr/libexec/xce/xce_gpu_health" (empty $worker.gpus) }}
        - {name: HEALTH_CHECK, value: {{ $worker.healthCheck | default $usual | quote }}}
        - {name: CLEAN_SHM, value: "{{ not (empty (include "xce.shmMount" .)) }}"}
      readinessProbe:
        exec: {command: [/usr/libexec/xce/pod/worker_ready]}
        initialDelaySeconds: 10 # at first, the host's state is that of the previous pod
        {{- include "xce.probeTimes" . | nindent 8 }}
      resources:
        requests: {{ toJson $worker.requests }}
        limits:
          cpu: {{ int $worker.cpus }}
          memory: {{ add (int $worker.memoryMiB) (int $worker.reservedMemoryMiB) (int $shmMiB) }}Mi
          {{- if $worker.gpus }}
          {{ $worker.gpuResource }}: {{ int $worker.gpus }}
          {{- end }}
      volumeMounts:
        {{- include "xce.hostMounts" . | nindent 8 }}
        {{- include "xce.shmMount" . | nindent 8 }}
        - {name: xce-data, mountPath: /var/lib/xce}
  volumes:
    {{- include "xce.hostVolumes" $component | nindent 4 }}
    {{- include "xce.shmVolume" (list . $worker) | nindent 4 }}
    - {name: xce-data, emptyDir: {}}
{{- end }}

{{- $component := list . "worker" }}
{{- $worker := .Values.worker }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "xce.metadata" $component | nindent 2 }}
spec:
  replicas: {{ int $worker.replicas }}
  ordinals: {start: 1}
  podManagementPolicy: Parallel
  serviceName: {{ .Release.Name }}-worker
  selector:
    matchLabels: {{- include "xce.selector" $component | nindent 6 }}
  template: {{- include "xce.patched" (list (include "xce.workerPod" .) $worker) | nindent 4 }}
---
# Gives each worker a name in DNS, also while it drains.
apiVersion: v1
kind: Service
metadata: {{- include "xce.metadata" $component | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "xce.selector" $component | nindent 4 }}
