"""Descriptions of GPU hosts, and the fake driver, nvidia-smi and hwloc topology of such a host.

docs/internals/testing.md says where to get the profiles of real machines.
"""

import dataclasses
import importlib
import os
import stat
import tarfile
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

CARDS = Path("/proc/driver/nvidia/gpus")
NVIDIA_MAJOR = 195
NVIDIA_SMI = """#!/bin/sh
case $1 in
  -L) file=list ;;
  -q) file=$4 ;;
  topo) file=matrix ;;
  *fabric*) file=fabric ;;
  *) exit 2 ;;
esac
exec cat "$(dirname "$0")/$file"
"""


@dataclasses.dataclass
class Card:
    """A GPU."""

    uuid: str
    address: str
    minor: int
    numa_node: int
    peers: list[int]


@dataclasses.dataclass
class Profile:
    """A host. Its GPUs are in the order of their PCI addresses."""

    name: str
    model: str
    memory_mb: int
    gpus: list[Card]
    network_cards: list[dict[str, Any]]  # as a host reports them
    fabric: str = "[N/A], [N/A]"  # cluster UUID and clique
    nvlink_domain: str = ""


def network_card(name: str, kind: str, address: str, numa_node: int) -> dict[str, Any]:
    """Returns a network card as a host reports it."""
    return {"name": name, "kind": kind, "pci_address": address, "numa_node": numa_node}


def small_profile() -> Profile:
    """Returns a host with two bridged pairs of GPUs, whose device files are in another order."""
    cluster = "7d1c2a90-0000-4000-8000-000000000001"
    gpus = [
        Card(f"GPU-card{i}", f"0000:{0x1A + 0x40 * i:02x}:00.0", (i + 2) % 4, i // 2, [i ^ 1])
        for i in range(4)
    ]
    cards = [
        network_card("mlx5_0", "infiniband", "0000:c1:00.0", 1),
        network_card("eth0", "ethernet", "0000:05:00.0", 0),
    ]
    return Profile("small", "NVIDIA H100", 81559, gpus, cards, f"{cluster}, 3", f"{cluster}.3")


def nvml_mock_profile(name: str, text: bytes) -> Profile:
    """Reads a profile of NVIDIA's k8s-test-infra."""
    data = importlib.import_module("yaml").safe_load(text)
    defaults = data["device_defaults"]
    roots = data["pcie_topology"]["root_complexes"]
    nodes = {address.lower(): root["numa_node"] for root in roots for address in root["devices"]}
    devices = sorted(data["devices"], key=lambda device: str(device["pci"]["bus_id"]).lower())
    switched = bool((data.get("nvlink") or {}).get("switches"))
    profile = Profile(name, defaults["name"], defaults["memory"]["total_bytes"] >> 20, [], [])
    for i, device in enumerate(devices):
        address = device["pci"]["bus_id"].lower()
        peers = [peer for peer in range(len(devices)) if switched and peer != i]
        minor = device["minor_number"]
        profile.gpus.append(Card(device["uuid"], address, minor, nodes[address], peers))
    if fabric := defaults.get("fabric"):
        profile.fabric = f"{fabric['cluster_uuid']}, {fabric['clique_id']}"
        if fabric["cluster_uuid"].strip("0-"):
            profile.nvlink_domain = profile.fabric.replace(", ", ".")
    return profile


def nccl_profile(path: Path) -> Profile:
    """Reads a topology file of NCCL, which has neither UUIDs nor names."""
    profile = Profile(path.stem, "NVIDIA A100-SXM4-40GB", 40960, [], [])
    for cpu in ElementTree.parse(path).iter("cpu"):
        node = int(cpu.attrib["numaid"])
        for device in cpu.iter("pci"):
            address, count = device.attrib["busid"], len(profile.gpus)
            if device.attrib["class"].startswith("0x0302"):
                profile.gpus.append(Card(f"GPU-card{count}", address, count, node, []))
            elif device.attrib["class"].startswith("0x0200"):
                name = f"eth{len(profile.network_cards)}"
                profile.network_cards.append(network_card(name, "ethernet", address, node))
    return profile


def read_profiles(path: Path) -> list[Profile]:
    """Reads a topology file of NCCL, a YAML profile, or a tar archive of these profiles."""
    if path.suffix == ".xml":
        return [nccl_profile(path)]
    if path.suffix == ".yaml":
        return [nvml_mock_profile(path.stem, path.read_bytes())]
    with tarfile.open(path) as archive:
        files = {Path(member.name): archive.extractfile(member) for member in archive}
        return [
            nvml_mock_profile(name.stem, file.read())
            for name, file in sorted(files.items())
            if file and name.suffix == ".yaml"
        ]


def pci_object(address: str, pci_class: str, inside: str = "") -> str:
    """Returns a PCI device in hwloc's XML."""
    kind = f"{pci_class} [0000:0000] [0000:0000] 00"
    return f'<object type="PCIDev" pci_busid="{address}" pci_type="{kind}">{inside}</object>'


def network_object(card: dict[str, Any]) -> str:
    """Returns a network card in hwloc's XML."""
    if card["kind"] == "infiniband":
        inside = f'<object type="OSDev" name="{card["name"]}" osdev_type="3"/>'
        return pci_object(card["pci_address"], "0207", inside)
    address = '<info name="Address" value="02:00:00:00:00:01"/>'
    inside = f'<object type="OSDev" name="{card["name"]}" osdev_type="2">{address}</object>'
    return pci_object(card["pci_address"], "0200", inside)


def hwloc_xml(profile: Profile) -> str:
    """Returns the host's topology, with one package and one CPU per NUMA node."""
    nodes = range(max(gpu.numa_node for gpu in profile.gpus) + 1)

    def sets(mask: int) -> str:
        names = ("cpuset", "complete_cpuset", "nodeset", "complete_nodeset")
        return " ".join(f'{name}="{mask:#x}"' for name in names)

    lines = ['<?xml version="1.0" encoding="UTF-8"?>', '<!DOCTYPE topology SYSTEM "hwloc2.dtd">']
    lines.append('<topology version="2.0">')
    lines.append(f'<object type="Machine" os_index="0" {sets((1 << len(nodes)) - 1)}>')
    for node in nodes:
        place = f'os_index="{node}" {sets(1 << node)}'
        lines.append(f'<object type="Package" {place}>')
        lines += [f'<object type="{kind}" {place}/>' for kind in ("NUMANode", "PU")]
        lines += [pci_object(gpu.address, "0302") for gpu in profile.gpus if gpu.numa_node == node]
        lines += [network_object(one) for one in profile.network_cards if one["numa_node"] == node]
        lines.append("</object>")
    return "\n".join([*lines, "</object>", "</topology>", ""])


def install(profile: Profile, programs: Path) -> None:
    """Creates the driver's files and devices, and puts nvidia-smi and hwloc.xml in `programs`."""
    listing, matrix = "", ""
    for i, gpu in enumerate(profile.gpus):
        (CARDS / gpu.address).mkdir(parents=True)
        (CARDS / gpu.address / "information").write_text(
            f"Model: \t\t {profile.model}\nGPU UUID: \t {gpu.uuid}\n"
            f"Bus Location: \t {gpu.address}\nDevice Minor: \t {gpu.minor}\n"
        )
        device = Path(f"/dev/nvidia{gpu.minor}")
        os.mknod(device, stat.S_IFCHR, os.makedev(NVIDIA_MAJOR, gpu.minor))
        device.chmod(0o666)
        (programs / gpu.address).write_text(
            f"<uuid>{gpu.uuid}</uuid>\n<fb_memory_usage>\n"
            f"<total>{profile.memory_mb} MiB</total>\n</fb_memory_usage>\n"
        )
        listing += f"GPU {i}: {profile.model} (UUID: {gpu.uuid})\n"
        links = ["NV18" if peer in gpu.peers else "SYS" for peer in range(len(profile.gpus))]
        links[i] = " X "
        matrix += "\t".join([f"GPU{i}", *links, "0-7", f"{gpu.numa_node}\n"])
    (programs / "list").write_text(listing)
    (programs / "matrix").write_text(matrix)
    (programs / "fabric").write_text(f"{profile.fabric}\n" * len(profile.gpus))
    (programs / "hwloc.xml").write_text(hwloc_xml(profile))
    (programs / "nvidia-smi").write_text(NVIDIA_SMI)
    (programs / "nvidia-smi").chmod(0o755)
