/** The process that takes the place of an agent whose disk hangs. */
import { closeSync, openSync, readlinkSync, writeSync } from "node:fs";
import { join } from "node:path";
import { orElse, succeeds } from "../../base/mod.ts";
import { exitAtOnce, makePipe, namesIfReadable, notifySystemd, redirect, withLowPorts } from "../../host/sys/mod.ts";

/** The shell ends with its agent, unless it gets a line. It then waits for the pipe's end, when the ports are free. */
const SCRIPT = 'read -r _ || exit; read -r _; unset WATCHDOG_PID; exec "$@"';
const LAST_STANDARD_FD = 2;

/** A shell that waits to execute the agent's command. */
export interface Successor {
  readonly pid: number;
  /** The pipe that it reads. */
  readonly fd: number;
}

/** Starts the shell, with this agent's environment, output and right to low ports. */
export function startSuccessor(command: readonly string[]): Successor {
  const { readFd, writeFd } = makePipe();
  const shell = withLowPorts(() =>
    Bun.spawn(["/bin/sh", "-c", SCRIPT, "sh", ...command], { stdio: [readFd, "inherit", "inherit"], env: process.env })
  );
  shell.unref();
  closeSync(readFd);
  return { pid: shell.pid, fd: writeFd };
}

/**
 * Ends this process from any thread, and lets the successor start. A thread that waits for a drive outlives its process
 * and keeps all its files open, so the ports and locks are given up first. Files below `mountPoints` stay open, because
 * closing them could hang. Throws, and changes nothing, if the shell has ended.
 */
export function giveWayTo(successor: Successor, mountPoints: readonly string[]): never {
  using cleanup = new DisposableStack();
  // Unlike a closed descriptor, this one cannot get another file that a running thread would then write to.
  const nothing = cleanup.adopt(openSync("/dev/null", "r"), closeSync);
  writeSync(successor.fd, "\n");
  succeeds(() => notifySystemd(`MAINPID=${successor.pid}`));
  const open = namesIfReadable("/proc/self/fd").map(Number).filter((fd) => fd > LAST_STANDARD_FD)
    .map((fd) => ({ fd, target: orElse(() => readlinkSync(`/proc/self/fd/${fd}`), "") }));
  const sockets = open.filter(({ target }) => target.startsWith("socket:"));
  const files = open.filter(({ target }) =>
    target.startsWith("/") && !mountPoints.some((mountPoint) => `${target}/`.startsWith(join(mountPoint, "/")))
  );
  // The sockets go first, so that a thread that still runs answers nobody once its files are gone.
  for (const { fd } of [...sockets, ...files, successor]) succeeds(() => redirect(nothing, fd));
  return exitAtOnce(1);
}
