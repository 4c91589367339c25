import { readFileSync } from "node:fs";
import { orElse } from "../../base/mod.ts";
import { packAddress, scopeOf } from "../core/mod.ts";
import type { Gateway } from "./port_lease_types.ts";

const PCP_PORT = 5351;
const SSDP = { host: "239.255.255.250", port: 1900 };

/**
 * Returns the gateway of this machine's default route. Undefined if there is none, or if its address is public, which
 * means no NAT.
 */
export function defaultGateway(): Gateway | undefined {
  const routes = () =>
    process.platform === "linux"
      ? readFileSync("/proc/net/route", "latin1")
      : Bun.spawnSync(["/sbin/route", "-n", "get", "default"]).stdout.toString();
  return orElse(() => gatewayIn(routes()), undefined);
}

/** Parses the default gateway from Linux's routing table, or from the output of route(8) on macOS. */
export function gatewayIn(routes: string): Gateway | undefined {
  const hex = /^\S+\s+00000000\s+(?!00000000)([0-9A-F]{8})\s(?:\s*\S+){4}\s+00000000\s/m.exec(routes)?.[1];
  const host = hex === undefined
    ? /gateway: ([0-9.]+)$/m.exec(routes)?.[1]
    : Buffer.from(hex, "hex").reverse().join(".");
  return host === undefined || scopeOf(packAddress(host, PCP_PORT)) !== "private"
    ? undefined
    : { host, port: PCP_PORT, search: SSDP };
}
