import { readFileSync, statSync } from "node:fs";
import { CONTROLS, orElse } from "../../base/mod.ts";
import { formatInstanceId, instanceOfProcess } from "../../host/home/mod.ts";
import { allPids, mentionsPort, openPorts, processEntry, socketsOf } from "../../host/sys/mod.ts";
import { listenFailureOf } from "./listen_failure.ts";

const UNSEEN = new RegExp(`[${CONTROLS}]`, "gu");

/**
 * For an EADDRINUSE error, returns a line that names the process with the port (see `ownerOfPortIn`), or advice for a
 * Unix socket. Empty for other errors.
 */
export function portOwner(error: unknown): string[] {
  if (!(error instanceof Error) || listenFailureOf(error) !== "EADDRINUSE") return [];
  const file = socketFileOf(error);
  if (file !== undefined) {
    return [`${file} outlives the process that listened there: remove the file before you listen`];
  }
  const owner = ownerOfPortIn(error.message);
  return owner === undefined ? [] : [owner];
}

/**
 * Names the process that has the port mentioned in a message: "pid 123 (nginx) has port 8080". Undefined if the kernel
 * hides it, as for another user's process.
 */
export function ownerOfPortIn(message: string): string | undefined {
  const ports = [...openPorts()].filter(([, { port }]) => mentionsPort(message, port));
  if (ports.length === 0) return undefined;
  // Children inherit sockets, so the oldest process is the one that has opened the port.
  const processes = allPids().flatMap((pid) => processEntry(pid) ?? []).sort((a, b) => a.startTicks - b.startTicks);
  for (const { pid } of processes) {
    const sockets = new Set(socketsOf(pid));
    const found = ports.find(([inode]) => sockets.has(inode));
    if (found !== undefined) return `${nameOf(pid)} has port ${found[1].port}`;
  }
  return undefined;
}

/** Returns the Unix socket that an error names. The runtime's servers put it in `path` or in `address`. */
function socketFileOf({ path, address }: Error & { path?: unknown; address?: unknown }): string | undefined {
  return [path, address].find((value) =>
    typeof value === "string" && statSync(value, { throwIfNoEntry: false })?.isSocket()
  ) as string | undefined;
}

function nameOf(pid: number): string {
  if (pid === process.pid) return "this process itself";
  const instance = instanceOfProcess(pid);
  return `pid ${pid} (${instance === undefined ? commandOf(pid) : formatInstanceId(instance)})`;
}

/** Returns a process's name with control characters replaced, since a process can set any name. */
function commandOf(pid: number): string {
  return orElse(() => readFileSync(`/proc/${pid}/comm`, "utf8").trim().replace(UNSEEN, "?"), "which has ended");
}
