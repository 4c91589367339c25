import { CellError } from "../../base/mod.ts";
import { packageManifest, portWarnings, publicPortsOf } from "../../package/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";

/** Announces the ports of `[cell.ports]`. Throws if two packages claim one; the agent knows only the deployed claims. */
export function checkPublicPorts(context: Context, { scope, packages }: Draft): void {
  const claim = exclusiveClaims(scope);
  for (const { service, config, sha256 } of packages) {
    const ports = publicPortsOf(config);
    for (const port of ports) {
      claim(service, `port ${port}`);
      report(context, "opens-port", service, `${service} opens TCP port ${port} of the public nodes to the internet`);
    }
    if (ports.length > 0) {
      report(context, "port-warning", service, portWarnings(service, packageManifest(sha256), ports));
    }
  }
}

/** Returns a function that records what a service claims. It throws ALREADY_EXISTS at a second claim of the same. */
export function exclusiveClaims(scope: Draft["scope"]): (service: string, claimed: string) => void {
  const owners = new Map<string, string>();
  return (service, claimed) => {
    const owner = owners.get(claimed);
    if (owner === undefined) return void owners.set(claimed, service);
    throw new CellError("ALREADY_EXISTS", `deploying ${scope?.app}: both ${owner} and ${service} claim ${claimed}`);
  };
}
