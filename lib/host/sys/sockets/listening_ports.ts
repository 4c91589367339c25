import { readlinkSync } from "node:fs";
import { ipText, orElse } from "../../../base/mod.ts";
import { namesIfReadable, textIfReadable } from "../files/read_if_readable.ts";

/** The state of a listening socket in /proc/net/tcp. */
const LISTENING = "0A";
const SOCKET_TABLES = ["tcp", "tcp6", "udp", "udp6"];
const EPHEMERAL_PORTS = "/proc/sys/net/ipv4/ip_local_port_range";

/** A port on which a process listens. */
export interface OpenPort {
  readonly port: number;
  readonly isUdp: boolean;
}

/**
 * The ports that processes of this machine listen at, by the inode of the socket, without UDP ports that the system chose.
 * Empty where the kernel shows no such tables.
 */
export function openPorts(): Map<string, OpenPort> {
  const found = new Map<string, OpenPort>();
  const [chosenFrom = Infinity, chosenTo = -Infinity] = (textIfReadable(EPHEMERAL_PORTS) ?? "").split(/\s+/).map(
    Number,
  );
  for (const table of SOCKET_TABLES) {
    const isUdp = table.startsWith("udp");
    for (const line of textIfReadable(`/proc/net/${table}`)?.split("\n").slice(1) ?? []) {
      const [, local = "", , state, , , , , , inode = ""] = line.trim().split(/\s+/);
      const port = parseInt(local.slice(local.lastIndexOf(":") + 1), 16);
      const isChosen = port >= chosenFrom && port <= chosenTo;
      if (isUdp ? port > 0 && !isChosen : state === LISTENING) found.set(inode, { port, isUdp });
    }
  }
  return found;
}

/** A listening TCP socket. */
export interface TcpListener {
  /** An IP address. */
  readonly host: string;
  readonly port: number;
  readonly inode: string;
  /** The number of connections that it has not accepted yet. */
  readonly waiting: number;
}

/** The TCP listeners of this network namespace. Empty where the kernel shows no such tables. */
export function tcpListeners(): TcpListener[] {
  const tables = ["tcp", "tcp6"].map((table) => textIfReadable(`/proc/net/${table}`) ?? "").join("");
  const rows = tables.matchAll(/: (\w+):(\w+) \S+ 0A \w+:(\w+)(?: +\S+){4} +(\d+)/g);
  return [...rows].map(([, host, port, waiting, inode]) => ({
    host: ipText(Buffer.from(host!, "hex").swap32().toString("latin1")),
    port: parseInt(port!, 16),
    inode: inode!,
    waiting: parseInt(waiting!, 16),
  }));
}

/** Whether a text, such as an error's message, names a port. */
export function mentionsPort(text: string, port: number): boolean {
  return new RegExp(`(?<![\\w.])${port}(?!\\w)`).test(text);
}

/** Returns the inodes of a process's open sockets; empty if its descriptors cannot be read. */
export function socketsOf(pid: number): string[] {
  return namesIfReadable(`/proc/${pid}/fd`).flatMap((fd) =>
    orElse(() => /^socket:\[(\d+)\]$/.exec(readlinkSync(`/proc/${pid}/fd/${fd}`))?.[1] ?? [], [])
  );
}
