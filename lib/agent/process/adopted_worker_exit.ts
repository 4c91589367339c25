import { MS, pollWithin } from "../../base/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { createClient } from "../../rpc/mod.ts";
import { type ProcessIdentity, reapChild } from "../../host/sys/mod.ts";
import type { ExitStatus } from "../core/mod.ts";
import { isRunning } from "./process_scan.ts";
import { isPidReused } from "./signal.ts";

/** How often a process is polled while it accepts no connection, because it is starting or exiting. */
const POLL_MS = 100 * MS;
const UNSEEN: ExitStatus = { code: null, signal: null };

/**
 * Waits for the exit of an adopted worker by holding a connection to it, which costs nothing until it closes. The exit
 * status is known only if the worker is still a child, as after an `exec` of the agent. `launcher` is the worker or
 * exits with it.
 */
export async function waitForAdoptedExit(
  launcher: ProcessIdentity,
  workerPid: number,
  socket: string,
): Promise<ExitStatus> {
  const status = await pollWithin(Infinity, () => statusOf(launcher), async (found) => {
    if (found === "running") await connectionLost(socket, workerPid);
    return found !== "running";
  }, { intervalMs: POLL_MS });
  return status as ExitStatus;
}

/** How a process ended that may or may not be a child. */
function statusOf(worker: ProcessIdentity): ExitStatus | "running" {
  // Do not reap a pid that another process has reused. That process may be a child whose exit status the runtime needs.
  if (isPidReused(worker)) return UNSEEN;
  const status = reapChild(worker.pid);
  if (status === "foreign") return isRunning(worker) ? "running" : UNSEEN;
  return status;
}

/** Connects to a process and resolves when the connection closes, or at once if connecting fails. */
async function connectionLost(socket: string, pid: number): Promise<void> {
  try {
    const client = createClient(await dialUnix(socket));
    const { pid: found } = await client.hello();
    // A successor may have taken over the socket, in which case the awaited process accepts no connections.
    if (found !== pid) return await client.close();
    await client.closed;
  } catch {
    return;
  }
}
