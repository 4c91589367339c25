import { CellError } from "../../base/mod.ts";
import { packageManifest, portWarnings, publicPortsOf } from "../../package/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";

/** Announces the ports of `[cell.ports]`. Throws if two packages claim one; the agent knows only the deployed claims. */
export function checkPublicPorts(context: Context, { scope, packages }: Draft): void {
  const owners = new Map<number, string>();
  for (const { service, config, sha256 } of packages) {
    const ports = publicPortsOf(config);
    for (const port of ports) {
      if (owners.has(port)) {
        throw new CellError(
          "ALREADY_EXISTS",
          `deploying ${scope?.app}: both ${owners.get(port)} and ${service} claim port ${port}`,
        );
      }
      owners.set(port, service);
      report(context, "opens-port", service, `${service} opens TCP port ${port} of the public nodes to the internet`);
    }
    if (ports.length > 0) {
      report(context, "port-warning", service, portWarnings(service, packageManifest(sha256), ports));
    }
  }
}
