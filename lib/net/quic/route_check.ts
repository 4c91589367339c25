import { isIPv6 } from "node:net";
import { errorCode } from "../../base/mod.ts";

/**
 * Why this machine cannot send a datagram to an address, such as "ENETUNREACH": it has no route, or a firewall of its own is in the
 * way. Undefined when it can. The kernel is asked by an empty datagram.
 */
export async function whyUnroutable(host: string, port: number): Promise<string | undefined> {
  try {
    const socket = await Bun.udpSocket({
      hostname: isIPv6(host) ? "::" : "0.0.0.0",
      connect: { hostname: host, port },
      // What the network says of the datagram is of no interest.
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
