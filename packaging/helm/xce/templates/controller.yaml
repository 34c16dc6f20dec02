{{- define "xce.controllerId" -}}
- name: ID
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
{{- end }}

{{- define "xce.controllerPod" -}}
{{- $component := list . "controller" -}}
metadata:
  labels: {{- include "xce.selector" $component | nindent 4 }}
  annotations: {kubectl.kubernetes.io/default-container: controller}
spec:
  {{- include "xce.pod" (list . .Values.controller) | nindent 2 }}
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: {{ add (int .Values.apiServer.stopDelaySeconds) 60 }}
  securityContext: {{- include "xce.daemonUser" . | nindent 4 }}
  {{- $separate := .Values.controller.requireSeparateNodes }}
  affinity: {{- include "xce.spread" (append $component $separate) | nindent 4 }}
  initContainers:
    # Some provisioners make a volume writable by everybody, which the controller refuses.
    - name: permissions
      {{- include "xce.image" . | nindent 6 }}
      args: [install, -d, -o, xce, -g, xce, -m, "2770", /var/lib/xce, /var/lib/xce/apiserver]
      resources: {{ toJson .Values.controller.resources }}
      securityContext:
        runAsNonRoot: false
        runAsUser: 0
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL], add: [CHOWN, FOWNER]}
      volumeMounts: [{name: data, mountPath: /var/lib/xce}]
    # For the manual's restore: while the administrator's ConfigMap exists, a new pod stops
    # here, and "kubectl exec" can work on its data. No probe limits that time.
    - name: restore
      {{- include "xce.image" . | nindent 6 }}
      args:
        - bash
        - -c
        - |
          held() { compgen -G '/run/restore/*' >/dev/null; }
          ! held || echo "waiting until the ConfigMap {{ .Release.Name }}-restore is deleted"
          while held; do sleep 1; done
      env: {{- include "xce.controllerId" . | nindent 8 }}
      resources: {{ toJson .Values.controller.resources }}
      securityContext: {{- include "xce.unprivileged" . | nindent 8 }}
      volumeMounts:
        - {name: restore, mountPath: /run/restore}
        - {name: xce-settings, mountPath: /etc/xce/xce.toml, subPathExpr: restore-$(ID).toml}
        - {name: data, mountPath: /var/lib/xce}
        - {name: tmp, mountPath: /tmp}
  containers:
    - name: controller
      {{- include "xce.image" . | nindent 6 }}
      args:
        - xce_controller
        - --id=$(ID)
        - --peers={{ include "xce.peers" . }}
        - --listen=0.0.0.0:9990
        - --metrics-listen=127.0.0.1:9991
        - --tls-cert=/etc/xce/secret/controller-$(ID).crt
        - --tls-key=/etc/xce/secret/controller-$(ID).key
        {{- include "xce.flags" .Values.controller.flags | indent 8 }}
      env:
        {{- include "xce.controllerId" . | nindent 8 }}
        # With these, the commands of "kubectl exec" are an administrator's.
        - {name: XCE_TLS_CA, value: /etc/xce/secret/ca.crt}
        - {name: XCE_TLS_CERT, value: /etc/xce/secret/user-root.crt}
        - {name: XCE_TLS_KEY, value: /etc/xce/secret/user-root.key}
      ports: [{name: controller, containerPort: 9990}]
      # The controller answers these only on loopback.
      readinessProbe:
        exec: {command: [curl, -sS, --fail-with-body, --noproxy, "*", "127.0.0.1:9991/readyz"]}
        initialDelaySeconds: 10 # for the daemons to connect, before the next controller stops
        {{- include "xce.probeTimes" . | nindent 8 }}
      livenessProbe:
        exec: {command: [curl, -sS, --fail-with-body, --noproxy, "*", "127.0.0.1:9991/livez"]}
        initialDelaySeconds: 900 # loading a large state takes a while
        {{- include "xce.probeTimes" . | nindent 8 }}
      resources: {{ toJson .Values.controller.resources }}
      securityContext: {{- include "xce.unprivileged" . | nindent 8 }}
      volumeMounts:
        {{- include "xce.mounts" . | nindent 8 }}
        - {name: data, mountPath: /var/lib/xce}
        - {name: tmp, mountPath: /tmp}
    - name: api-server
      {{- include "xce.image" . | nindent 6 }}
      args:
        - xce_apiserver
        - --name=$(POD_NAME)
        - --listen=0.0.0.0:9980
        - --peers={{ include "xce.masters" . }}
        - --controller-metrics=127.0.0.1:9991
        - --auth-key=/etc/xce/secret/token.key
        - --https-cert=/etc/xce/secret/https.crt
        - --https-key=/etc/xce/secret/https.key
        - --tls-ca=/etc/xce/secret/ca.crt
        - --tls-cert=/etc/xce/secret/apiserver-$(POD_NAME).crt
        - --tls-key=/etc/xce/secret/apiserver-$(POD_NAME).key
        - --data-dir=/var/lib/xce/apiserver
        {{- if .Values.apiServer.configSecret }}
        - --config=/etc/xce/apiserver/apiserver.yaml
        {{- end }}
        {{- include "xce.flags" .Values.apiServer.flags | indent 8 }}
      env: {{- include "xce.podName" . | nindent 8 }}
      ports: [{name: https, containerPort: 9980}]
      readinessProbe:
        httpGet: {path: /readyz, port: https, scheme: HTTPS}
        {{- include "xce.probeTimes" . | nindent 8 }}
      livenessProbe:
        httpGet: {path: /livez, port: https, scheme: HTTPS}
        {{- include "xce.probeTimes" . | nindent 8 }}
      lifecycle:
        preStop: {sleep: {seconds: {{ int .Values.apiServer.stopDelaySeconds }}}}
      resources: {{ toJson .Values.apiServer.resources }}
      securityContext: {{- include "xce.unprivileged" . | nindent 8 }}
      volumeMounts: # neither the controller's keys nor its data
        - {name: api-secret, mountPath: /etc/xce/secret}
        - {name: xce-settings, mountPath: /etc/xce/xce.toml, subPath: xce.toml}
        - {name: xce-users, mountPath: /var/lib/extrausers}
        - {name: data, mountPath: /var/lib/xce/apiserver, subPath: apiserver}
        {{- if .Values.apiServer.configSecret }}
        - {name: api-config, mountPath: /etc/xce/apiserver}
        {{- end }}
    - name: tokens
      {{- include "xce.image" . | nindent 6 }}
      args: [/usr/libexec/xce/pod/tokens, $(ID)]
      env: {{- include "xce.controllerId" . | nindent 8 }}
      ports: [{name: tokens, containerPort: 9989}]
      resources: {{ toJson .Values.controller.resources }}
      securityContext: {{- include "xce.unprivileged" . | nindent 8 }}
      volumeMounts:
        {{- include "xce.mounts" . | nindent 8 }}
        - {name: tokens, mountPath: /etc/xce/pki}
        - {name: tokens, mountPath: /run/xce}
  volumes:
    {{- include "xce.volumes" $component | nindent 4 }}
    - name: api-secret
      secret:
        secretName: {{ .Release.Name }}-controller
        defaultMode: 288 # 0440
        items:
          {{- range list "ca.crt" "token.key" "https.crt" "https.key" }}
          - {key: {{ . }}, path: {{ . }}}
          {{- end }}
          {{- range $id := list 1 2 3 }}
          {{- range list "crt" "key" }}
          {{- $file := printf "apiserver-%s-controller-%d.%s" $.Release.Name $id . }}
          - {key: {{ $file }}, path: {{ $file }}}
          {{- end }}
          {{- end }}
    {{- with .Values.apiServer.configSecret }}
    - {name: api-config, secret: {secretName: {{ quote . }}, defaultMode: 288}} # 0440
    {{- end }}
    - {name: restore, configMap: {name: {{ .Release.Name }}-restore, optional: true}}
    - {name: tmp, emptyDir: {}}
    - {name: tokens, emptyDir: {}}
{{- end }}

{{- $component := list . "controller" }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "xce.metadata" $component | nindent 2 }}
spec:
  replicas: 3
  ordinals: {start: 1} # a pod's number is its controller's ID
  podManagementPolicy: Parallel # no controller is ready without a majority
  serviceName: {{ .Release.Name }}-controller
  selector:
    matchLabels: {{- include "xce.selector" $component | nindent 6 }}
  template:
    {{- include "xce.patched" (list (include "xce.controllerPod" .) .Values.controller) | nindent 4 }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ .Values.controller.storage.size }}}}
        {{- with .Values.controller.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
{{- range $id := list 1 2 3 }}
---
# A service keeps its address when its pod gets a new one. The name of a pod would not do: daemons
# keep an answer of the name server for a minute, which would delay every failover.
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-controller-{{ $id }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "xce.selector" $component | nindent 4 }}
spec:
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $.Release.Name }}-controller-{{ $id }}
  ports:
    - {name: controller, port: 9990}
    - {name: tokens, port: 9989}
{{- end }}
---
apiVersion: v1
kind: Service
metadata: {{- include "xce.metadata" (list . "api") | nindent 2 }}
spec:
  type: {{ .Values.apiServer.serviceType }}
  selector: {{- include "xce.selector" $component | nindent 4 }}
  ports: [{name: https, port: 9980}]
