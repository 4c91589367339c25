import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { CellError, formatAddress } from "../../base/mod.ts";
import type { QuicAddress } from "./runtime_bindings.ts";

/** Takes apart what `formatAddress` has made. */
export function splitAddress(address: string): { readonly host: string; readonly port: number } {
  const colon = address.lastIndexOf(":");
  return { host: address.slice(0, colon).replace(/^\[|\]$/g, ""), port: Number(address.slice(colon + 1)) };
}

/** The same of an address as the runtime has it. */
export function describeAddress({ address, port }: QuicAddress): string {
  return formatAddress(address, port);
}

/** The IP address of a host. Throws UNAVAILABLE for a name that nobody has. */
export async function resolveHost(host: string): Promise<string> {
  if (isIP(host) !== 0) return host;
  try {
    return (await lookup(host)).address;
  } catch (error) {
    throw new CellError(
      "UNAVAILABLE",
      `connecting to ${host}: no machine has that name (${(error as Error).message})`,
      {
        cause: error,
        data: { started: false },
      },
    );
  }
}
