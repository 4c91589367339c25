import { isIPv6 } from "node:net";
import { errorCode } from "../../base/mod.ts";

/**
 * Tests with an empty datagram whether this machine can send to an address. Returns the local address of the route, or
 * else the error, such as "ENETUNREACH" for a missing route. A local firewall also causes an error.
 */
export async function checkRoute(host: string, port: number): Promise<{ source: string } | { problem: string }> {
  try {
    const socket = await Bun.udpSocket({
      hostname: isIPv6(host) ? "::" : "0.0.0.0",
      connect: { hostname: host, port },
      // Ignore ICMP errors: only a local refusal matters.
      socket: { error() {} },
    });
    try {
      socket.send("");
      return { source: socket.address.address };
    } finally {
      socket.close();
    }
  } catch (error) {
    return { problem: errorCode(error) ?? String(error) };
  }
}
