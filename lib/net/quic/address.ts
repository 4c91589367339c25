import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { CellError, formatAddress } from "../../base/mod.ts";
import type { QuicAddress } from "./runtime_bindings.ts";

/** Splits the output of `formatAddress` into host and port. */
export function splitAddress(address: string): { readonly host: string; readonly port: number } {
  const colon = address.lastIndexOf(":");
  return { host: address.slice(0, colon).replace(/^\[|\]$/g, ""), port: Number(address.slice(colon + 1)) };
}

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
    throw new CellError(
      "UNAVAILABLE",
      `connecting to ${host}: the host name does not resolve (${(error as Error).message})`,
      {
        cause: error,
        data: { started: false },
      },
    );
  }
}
