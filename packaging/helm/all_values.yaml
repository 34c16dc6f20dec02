# For check.sh: turns on every optional part of the chart. Each word such as "mark10" must
# appear in the result.
image: {tag: mark10, pullSecrets: [mark11]}
users: [{name: mark12, uid: 2000000}, {name: mark13, uid: 1001}]
volumes: [{name: home, persistentVolumeClaim: {claimName: mark14}}]
volumeMounts: [{name: home, mountPath: /home/mark15}]
controller:
  flags: [--mark16]
  storage: {className: mark17}
  requireSeparateNodes: true
  resources: {limits: {mark18: 1}}
  nodeSelector: {a: mark19}
  tolerations: [{key: mark20}]
  podPatch: {spec: {priorityClassName: mark49}}
apiServer:
  flags: [--mark21]
  configSecret: mark46
  hostNames: [mark22]
  resources: {limits: {mark23: 1}}
backup: {keep: 3, storage: {className: mark55}, podPatch: {spec: {priorityClassName: mark56}}}
scheduler:
  flags: [--mark24]
  resources: {limits: {mark25: 1}}
  nodeSelector: {a: mark26}
  tolerations: [{key: mark27}]
  podPatch: {spec: {priorityClassName: mark50}}
login:
  resources: {limits: {mark28: 1}}
  nodeSelector: {a: mark29}
  tolerations: [{key: mark30}]
  podPatch: {spec: {priorityClassName: mark51}}
worker:
  memoryMiB: 2000000
  shmMiB: 2000000
  gpus: 8
  gpuResource: a/mark31
  gpuType: mark32
  requests: {mark33: 1}
  drainSeconds: 2000000
  healthCheck: /mark34
  podAnnotations: {a: mark47}
  flags: [--mark35]
  nodeSelector: {a: mark36}
  tolerations: [{key: mark37}]
  podPatch: {spec: {priorityClassName: mark52}}
pools:
  namespace: mark38
  shmMiB: 2000000
  requests: {mark39: 1}
  drainSeconds: 2000000
  podAnnotations: {a: mark48}
  flags: [--mark40]
  nodeSelector: {a: mark41}
  tolerations: [{key: mark42}]
  podPatch: {spec: {priorityClassName: mark53}}
certificates: {podPatch: {metadata: {labels: {a: mark54}}}}
metrics: {serviceMonitor: true, labels: {a: mark43}}
kubernetes: {apiUrl: "https://mark44", clusterDomain: mark45}
