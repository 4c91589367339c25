import { join } from "node:path";
import { CellError } from "../base/mod.ts";
import { home, NUCLEUS, runDirectory } from "../host/home/mod.ts";
import { namesIfPresent } from "../host/sys/mod.ts";
import { dialUnix, listenUnix } from "../net/mod.ts";
import { listInstances } from "../service/mod.ts";
import { type CheckResult, fail, ok, warn } from "./check.ts";

/** Whether a process here can call another one through a socket in the home. */
export async function checkSockets(): Promise<CheckResult> {
  // The test socket's name begins with a dot, so it cannot clash with a service's name, which begins with a letter.
  const path = join(runDirectory(), `.doctor-${process.pid}.sock`);
  const listener = await listenUnix(path, { onLink: (link) => link.destroy() });
  try {
    const started = performance.now();
    const link = await dialUnix(path);
    const micros = (performance.now() - started) * 1000;
    link.destroy();
    return ok(`connected within ${micros.toFixed(0)} us`);
  } catch (error) {
    const why = error instanceof CellError ? error.message : String(error);
    return fail(why, `a network file system has no sockets: set CELL_HOME to a local disk (now ${home()})`);
  } finally {
    await listener.close();
  }
}

/** Whether crashed processes left sockets behind; looking for instances removes them. */
export async function checkStaleSockets(): Promise<CheckResult> {
  const before = socketNames();
  await listInstances();
  const removed = before.filter((name) => !socketNames().includes(name));
  return removed.length === 0 ? ok("none") : ok(`removed ${removed.join(", ")} of processes that crashed`);
}

/** Checks that every running service answers. The agent has its own check. */
export async function checkServices(): Promise<CheckResult> {
  const instances = (await listInstances()).filter(({ service }) => service !== NUCLEUS);
  const silent = instances.filter((instance) => instance.answer === undefined);
  if (silent.length === 0) {
    return ok(instances.length === 0 ? "none running" : `${instances.length} running, all answer`);
  }
  const names = silent.map(({ service, pid }) => `${service} (pid ${pid ?? "unknown"})`).join(", ");
  return warn(`${names} does not answer`, "it is starting, or a method blocks its event loop; `kill PID` ends it");
}

function socketNames(): string[] {
  return namesIfPresent(join(home(), "run")).filter((name) => name.endsWith(".sock"));
}
