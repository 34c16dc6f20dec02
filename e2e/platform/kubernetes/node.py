"""Turns the virtual machine of e2e/platform/host/ into a Kubernetes node that has XCE's image."""

import json
from pathlib import Path

from control_plane import (
    ADDRESS,
    DOMAIN,
    NODE_ADDRESS,
    POD_NETWORK,
    TIMEOUT_S,
    ControlPlane,
    run,
    wait_for,
)
from machine import Machine

NAME = "node"
REPOSITORY = "localhost/xce"
# Both name the same image. Changing the tag replaces every pod.
TAGS = ("first", "second")
GPU_RESOURCE = "xce.test/gpu"
# Folders of the node: the home of the chart's user, and the controllers' volumes with spare ones.
HOME = "/srv/home"
VOLUMES = [f"/srv/volume-{number}" for number in range(7)]

_FILES = "/opt/node"
_CONTAINERD = f"""
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{REPOSITORY}:pause"
disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "{_FILES}"
conf_dir = "{_FILES}"
"""
_NETWORK = {
    "cniVersion": "1.0.0",
    "name": "pods",
    # host-local hands out addresses in turn, so each new pod has another one.
    "plugins": [
        {
            "type": "ptp",
            "ipam": {"type": "host-local", "subnet": POD_NETWORK, "routes": [{"dst": "0.0.0.0/0"}]},
        }
    ],
}
_KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1",
    "kind": "KubeletConfiguration",
    "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
    "authorization": {"mode": "AlwaysAllow"},
    "clusterDNS": [ADDRESS],
    "clusterDomain": DOMAIN,
    "resolvConf": "",
    "makeIPTablesUtilChains": False,
    "imageGCHighThresholdPercent": 100,  # the image cannot be pulled again
    "evictionHard": {"memory.available": "10Mi"},
    "localStorageCapacityIsolation": False,
    "runtimeRequestTimeout": "10m",
}
_START = f"""
    modprobe -a virtio_net veth overlay
    ip link set eth0 up
    ip address add {NODE_ADDRESS}/30 dev eth0
    ip route add default via {ADDRESS}
    ip route add unreachable {POD_NETWORK}
    mkdir -m 777 {" ".join(VOLUMES)}  # as the provisioners of small clusters make them
    mkdir {HOME}
    # On the only CPU, removing one pod would otherwise stall the others for seconds.
    systemctl set-property --runtime system.slice CPUWeight=4
    cd {_FILES}
    export PATH={_FILES}:$PATH
    systemd-run -q -u containerd -E PATH -p Type=notify containerd --config {_FILES}/containerd.toml
    ctr --namespace k8s.io images import --base-name {REPOSITORY} image.tar
    rm image.tar
    systemd-run -q -u kubelet -E PATH kubelet --config {_FILES}/kubelet.yaml \\
      --kubeconfig {_FILES}/kubeconfig --hostname-override {NAME} --node-ip {NODE_ADDRESS} \\
      --housekeeping-interval 10m
"""


def start(machine: Machine, plane: ControlPlane, programs: Path, image: Path) -> None:
    """Boots the machine, and returns when it is a ready node with eight GPUs that do not exist."""
    work = machine.work
    (work / "containerd.toml").write_text(_CONTAINERD)
    (work / "pods.conflist").write_text(json.dumps(_NETWORK))
    (work / "kubelet.yaml").write_text(json.dumps(_KUBELET))
    debian = programs / "debian/usr"
    files = [
        *(work / name for name in ("containerd.toml", "pods.conflist", "kubelet.yaml")),
        *(debian / "bin" / name for name in ("containerd", "containerd-shim-runc-v2", "ctr")),
        *(debian / "lib/cni" / name for name in ("host-local", "loopback", "ptp")),
        debian / "sbin/runc",
        programs / "conda/bin/kubelet",
        plane.kubeconfig,
        _with_tags(image, work),
    ]
    machine.erase()
    machine.power_on()
    machine.copy_in(files, _FILES)
    machine.sh(_START, TIMEOUT_S)
    ready = ("wait", f"node/{NAME}", "--for=condition=Ready", "--timeout=0")
    wait_for("the node to be ready", lambda: plane.succeeds(*ready))
    gpus = json.dumps({"status": {"capacity": {GPU_RESOURCE: "8"}}})
    plane.kubectl("patch", f"node/{NAME}", "--subresource=status", f"--patch={gpus}")
    for path in VOLUMES:
        volume = {
            "apiVersion": "v1",
            "kind": "PersistentVolume",
            "metadata": {"name": Path(path).name},
            "spec": {
                "accessModes": ["ReadWriteOnce"],
                "capacity": {"storage": "20Gi"},
                "hostPath": {"path": path},
            },
        }
        plane.kubectl("create", "--filename=-", stdin=json.dumps(volume))


def _with_tags(image: Path, work: Path) -> Path:
    """Returns an archive of the image with the test's tags, and one that holds a pod's sandbox."""
    layout = work / "layout"
    layout.mkdir()
    run("tar", "-C", layout, "-xf", image)
    source = f"--image={layout}:{run('umoci', 'list', '--layout', layout)}"
    for tag in TAGS:
        run("umoci", "tag", source, tag)
    pause = ("--config.entrypoint=sleep", "--config.cmd=infinity")
    run("umoci", "config", source, "--tag=pause", *pause)
    run("tar", "-C", layout, "-cf", work / "image.tar", "oci-layout", "index.json", "blobs")
    return work / "image.tar"
