import { isIPv6 } from "node:net";
import { errorCode } from "../../base/mod.ts";

/**
 * Tests with an empty datagram whether this machine can send to an address. Returns undefined if it can, or else the
 * error, such as "ENETUNREACH" for a missing route. A local firewall also causes an error.
 */
export async function whyUnroutable(host: string, port: number): Promise<string | undefined> {
  try {
    const socket = await Bun.udpSocket({
      hostname: isIPv6(host) ? "::" : "0.0.0.0",
      connect: { hostname: host, port },
      // Ignore ICMP errors: only a local refusal matters.
      socket: { error() {} },
    });
    try {
      socket.send("");
    } finally {
      socket.close();
    }
    return undefined;
  } catch (error) {
    return errorCode(error) ?? String(error);
  }
}
