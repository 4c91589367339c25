import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { formatAddress, notStartedError } from "../../base/mod.ts";
import type { QuicAddress } from "./runtime_bindings.ts";

/** Formats one of the runtime's QUIC addresses as `HOST:PORT`. */
export function describeAddress({ address, port }: QuicAddress): string {
  return formatAddress(address, port);
}

/** Resolves a host name to an IP address. Throws UNAVAILABLE if the lookup fails. */
export async function resolveHost(host: string): Promise<string> {
  if (isIP(host) !== 0) return host;
  try {
    return (await lookup(host)).address;
  } catch (error) {
    throw notStartedError(
      "UNAVAILABLE",
      `connecting to ${host}: the host name does not resolve (${(error as Error).message})`,
      { cause: error },
    );
  }
}
