"""Carries the settings of a template's network interfaces past an SDK that does not know them.

An SDK drops unknown fields from a reply, and Debian 12's lacks ENA Express, for example. EC2 names
a request's parameters like the reply's elements, except in lists.
"""

from __future__ import annotations

from collections.abc import Iterator
from xml.etree import ElementTree

from protocol import Refusal

# Every supported SDK translates these itself.
KNOWN_LISTS = {
    "groupSet",
    "ipv4PrefixSet",
    "ipv6AddressesSet",
    "ipv6PrefixSet",
    "privateIpAddressesSet",
}


def interface_parameters(reply: bytes) -> dict[str, str]:
    """Turns the XML of DescribeLaunchTemplateVersions into parameters of RunInstances."""
    interfaces = ElementTree.fromstring(reply).iterfind(".//{*}networkInterfaceSet/{*}item")
    return {
        name: value
        for number, interface in enumerate(interfaces, 1)
        for name, value in _fields(interface, f"NetworkInterface.{number}")
    }


def _fields(parent: ElementTree.Element, path: str) -> Iterator[tuple[str, str]]:
    for element in parent:
        tag = element.tag.rpartition("}")[2]
        name = f"{path}.{tag[0].upper()}{tag[1:]}"
        if tag == "item":
            raise Refusal(
                f"cannot pass on the launch template's list {path}; remove it, or set subnets and "
                "security groups only in the template"
            )
        if tag in KNOWN_LISTS:
            continue
        if len(element):
            yield from _fields(element, name)
        elif value := (element.text or "").strip():
            yield name, value
