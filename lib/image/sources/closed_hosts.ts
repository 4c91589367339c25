import { lookup } from "node:dns/promises";
import { BlockList } from "node:net";
import { CellError, errorCode } from "../../base/mod.ts";

/** The networks that lead to this machine. */
const LOCAL_NETWORKS: readonly string[] = ["0.0.0.0/8", "127.0.0.0/8"];
/** The addresses of 2000::/3. */
const INTERNET_6 = /^[23][0-9a-f]{3}:/i;

/**
 * Throws PERMISSION_DENIED unless confined code would reach a URL's host: over IPv4, outside of the `closed` networks. The
 * request resolves the name again, but a server at another address lacks the name's certificate.
 */
export async function assertOnInternet(url: URL, closed: readonly string[]): Promise<void> {
  const found = await lookup(url.hostname.replace(/^\[|\]$/g, ""), { all: true }).catch((error: unknown) => {
    throw new CellError("UNAVAILABLE", `${url.origin} cannot be reached (${errorCode(error)})`);
  });
  if (areOnInternet(found.map(({ address }) => address), closed)) return;
  throw new CellError(
    "PERMISSION_DENIED",
    `${url.host} is not on the internet, and confined code gets no image from a node or a private network. ` +
      "Deploy a local image or a Dockerfile, or see cell help guide confinement",
  );
}

/** Whether a host has an IPv4 address, and none of its addresses is local or `closed`. */
export function areOnInternet(addresses: readonly string[], closed: readonly string[]): boolean {
  const list = new BlockList();
  for (const [address, bits] of [...LOCAL_NETWORKS, ...closed].map((network) => network.split("/"))) {
    list.addSubnet(address!, Number(bits));
  }
  const { v4 = [], v6 = [] } = Object.groupBy(addresses, (address) => address.includes(":") ? "v6" : "v4");
  return v4.length > 0 && !v4.some((address) => list.check(address)) && v6.every((address) => INTERNET_6.test(address));
}
