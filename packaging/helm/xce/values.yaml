# docs/admin/kubernetes.md describes the chart, and docs/reference/settings.md the daemons' flags.
#
# A component's podPatch is merged into its pods' metadata and spec, after all other values.

image:
  # Required: where you have pushed the image of "./dev package --image".
  repository: ""
  # Default: the chart's version.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of secrets. With pools, they must also exist in the pools' namespace.
  pullSecrets: []

# The cluster's users, besides those of the image. Each has a group of the same name and number.
users:
  - name: user
    uid: 1000

# For the login pod, the workers and the pools' pods, as in a pod's manifest. A shared volume at
# /home is required.
volumes: []
volumeMounts: []
# Does without that volume. The files in a pod are then lost with it, as in each upgrade.
ephemeral: false

# There are always three controllers. Each pod also has an API server.
controller:
  # Further flags of xce_controller, such as --lease-ms=60000.
  flags: []
  # Kubernetes refuses to change these after the installation. To grow a volume, edit its claim.
  storage:
    size: 20Gi
    # Default: the cluster's default class.
    className: ""
  # Whether a controller waits for a node of its own, instead of only preferring one.
  requireSeparateNodes: false
  # docs/admin/controllers.md says how much memory a large cluster needs.
  resources:
    requests: {cpu: 100m, memory: 256Mi}
  nodeSelector: {}
  tolerations: []
  podPatch: {}

apiServer:
  # Further flags of xce_apiserver.
  flags: []
  # Name of a secret with an apiserver.yaml, for single sign-on or portals. Its files are mounted
  # in /etc/xce/apiserver. The chart's flags override the file.
  configSecret: ""
  serviceType: ClusterIP
  # Further names in the HTTPS certificate, besides those of the service.
  hostNames: []
  # How long a stopping API server keeps serving, until the service no longer sends it requests.
  stopDelaySeconds: 10
  resources:
    requests: {cpu: 50m, memory: 64Mi}

# A pod takes a backup daily. It has the controllers' resources, nodeSelector and tolerations.
backup:
  # How many to keep. 0: you take backups yourself.
  keep: 7
  # As for the controllers.
  storage:
    size: 20Gi
    className: ""
  podPatch: {}

# There are always two schedulers, of which one stands by.
scheduler:
  # Further flags of xce_scheduler. Set the scheduling policy with `xce config apply` instead.
  flags: []
  resources:
    requests: {cpu: 100m, memory: 256Mi}
  nodeSelector: {}
  tolerations: []
  podPatch: {}

login:
  replicas: 1
  resources: {}
  nodeSelector: {}
  tolerations: []
  podPatch: {}

worker:
  replicas: 2
  # What each worker offers to jobs. These are also its pod's limits.
  cpus: 1
  memoryMiB: 1024
  gpus: 0
  # Kubernetes' name for the GPUs, and their type in XCE, such as h100.
  gpuResource: nvidia.com/gpu
  gpuType: ""
  # Added to the pod's memory limit, for the worker itself.
  reservedMemoryMiB: 256
  # Size of /dev/shm, which the pod's jobs share. Also added to the limit. NCCL often needs more.
  shmMiB: 256
  # The pod's resource requests. Default: its limits.
  requests: {}
  # How long a stopping worker waits for its jobs. It then stops them.
  drainSeconds: 3600
  # How many workers may be evicted at the same time.
  maxUnavailable: 1
  # Path of a health check. Default with GPUs: /usr/libexec/xce/xce_gpu_health. The chart needs
  # --health-check for draining.
  healthCheck: ""
  # These can override the annotations that keep Cluster Autoscaler and Karpenter from evicting it.
  podAnnotations: {}
  # Further flags of xcecd.
  flags: []
  nodeSelector: {}
  tolerations: []
  podPatch: {}

# For the pool provider "kubernetes".
pools:
  # An existing namespace in which the schedulers may create pods. Empty: they may not. That right
  # gives access to the namespace's secrets, so it cannot be the release's own namespace.
  namespace: ""
  # As for the workers. The limits come from each pool.
  shmMiB: 256
  requests: {}
  drainSeconds: 3600
  podAnnotations: {}
  flags: []
  nodeSelector: {}
  tolerations: []
  podPatch: {}

certificates:
  # A daily job renews them in the last third of this time.
  days: 365
  # The job has the controllers' nodeSelector and tolerations, but not their patch.
  podPatch: {}

probes:
  periodSeconds: 10
  timeoutSeconds: 5

metrics:
  # Creates a ServiceMonitor, which needs the Prometheus operator.
  serviceMonitor: false
  # The labels by which your Prometheus selects monitors.
  labels: {}

kubernetes:
  # Kubernetes' API server, for the job that creates the certificates.
  apiUrl: https://kubernetes.default.svc
  clusterDomain: cluster.local

# Allows the upgrade to this revision of the release while a controller or scheduler is down.
forceRevision: 0
