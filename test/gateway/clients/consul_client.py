"""Reads the catalogue with py-consul, then waits for one service to change. Prints a line of JSON for each step."""

import json
import sys

import consul


def main(host: str, port: str, service: str) -> None:
    client = consul.Consul(host=host, port=int(port))
    index, entries = client.health.service(service, passing=True)
    catalogue = {
        "datacenters": client.catalog.datacenters(),
        "leader": client.status.leader(),
        "self": client.agent.self()["Config"]["NodeName"],
        "services": sorted(client.catalog.services()[1]),
        "nodes": [node["Node"] for node in client.catalog.nodes(consistency="stale")[1]],
        "ports": [entry["ServicePort"] for entry in client.catalog.service(service)[1]],
        "tagged": [entry["Node"]["Node"] for entry in client.health.service(service, tag="region-us")[1]],
        "unknown": client.health.service("nobody")[1],
    }
    print(json.dumps(catalogue), flush=True)
    while len(entries) > 1:
        index, entries = client.health.service(service, passing=True, index=index, wait="5m")
    print(json.dumps([entry["Node"]["Node"] for entry in entries]), flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
