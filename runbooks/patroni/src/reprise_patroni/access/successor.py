"""Prints Docker's request for a container that is like the member's, but for its image.

Arguments: CONFIG IMAGE. Standard input has two lines: `docker inspect` of the container, and of its
present image.
"""

from __future__ import annotations

import json
import os
import sys

from reprise_patroni.access.member import Member
from reprise_patroni.documents import Json, section
from reprise_patroni.refusal import Refusal, require

ENDPOINT = ("IPAMConfig", "Aliases", "Links", "DriverOpts")


def own_settings(config: Json, inherited: Json) -> Json:
    """Without what the container has only from its image, so that the new image decides that."""
    own = {key: value for key, value in config.items() if value != inherited.get(key)}
    own["Env"] = [
        pair for pair in config.get("Env") or [] if pair not in (inherited.get("Env") or [])
    ]
    labels = section(inherited.get("Labels"))
    own["Labels"] = {k: v for k, v in section(config.get("Labels")).items() if labels.get(k) != v}
    # An entry point of its own drops the image's command.
    return {**own, "Cmd": config.get("Cmd")} if "Entrypoint" in own else own


def request(container: Json, inherited: Json, image: str) -> Json:
    host = dict(container["HostConfig"])
    require(
        not host.get("AutoRemove"),
        "the container is removed when it stops (--rm): change the image in whatever starts it",
    )
    named = {bind.split(":")[1] for bind in host.get("Binds") or [] if ":" in bind}
    declared = [
        one for one in host.get("Mounts") or [] if one.get("Source") or one["Type"] != "volume"
    ]
    named.update(one["Target"] for one in declared)
    # An anonymous volume would be created again, empty.
    host["Mounts"] = declared + [
        {
            "Type": "volume",
            "Source": one["Name"],
            "Target": one["Destination"],
            "ReadOnly": not one["RW"],
        }
        for one in container["Mounts"]
        if one["Type"] == "volume" and one["Destination"] not in named
    ]
    config = own_settings(container["Config"], inherited)
    if str(host.get("NetworkMode")).startswith("container:"):
        config.pop("Hostname", None)
    networks = section(section(container.get("NetworkSettings")).get("Networks"))
    endpoints = {name: {key: one.get(key) for key in ENDPOINT} for name, one in networks.items()}
    return {
        **config,
        "Image": image,
        "HostConfig": host,
        "NetworkingConfig": {"EndpointsConfig": endpoints},
    }


def check_data(member: Member, container: Json) -> None:
    """This runs in the new image."""
    data = os.path.realpath(member.postgresql["data_dir"])
    volumes = [one["Destination"] for one in container["Mounts"] if one["Type"] != "tmpfs"]
    require(
        any(os.path.commonpath([volume, data]) == volume for volume in volumes),
        f"{data} is on none of the container's volumes, so a new container would lack the data",
    )
    owner = os.stat(data).st_uid
    require(
        owner == os.getuid(),
        f"the data belongs to user {owner}, but Patroni's user in the image is {os.getuid()}",
    )


def main(argv: list[str]) -> None:
    path, image = argv
    try:
        container, present = map(json.loads, sys.stdin.read().splitlines())
        check_data(Member.from_config(path), container)
        print(json.dumps(request(container, section(present.get("Config")), image)))
    except (Refusal, OSError, ValueError) as error:
        sys.exit(str(error))
