import { existsSync, realpathSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { CellError, holdsWithin, MS, succeeds } from "../../base/mod.ts";
import {
  dataDirectory,
  ENDLESS_MS,
  markDescendants,
  markSandboxed,
  ownFolder,
  PermitFile,
  UNACKNOWLEDGED_MS,
} from "../../host/home/mod.ts";
import { bootMs, dieAt, TreeWatcher } from "../../host/sys/mod.ts";
import {
  linkFilesOfTask,
  type Package,
  programSettings,
  scriptOf,
  seesOwnFiles,
  serviceFiles,
} from "../../project/package/mod.ts";
import { FENCE_VARIABLE } from "../../service/agent_api/mod.ts";
import { importFile } from "../../service/mod.ts";
import { findProgram, openTunnels, searchPath, spawnProblem } from "../../service/program/mod.ts";
import { enterPackage, openRelease, prepareTree, protectOtherReleases, type WorkerOptions } from "../worker/mod.ts";
import { followControlFile, TASK_VARIABLE, type TaskOrder } from "./control_file.ts";
import { TemporaryWorkingFolder } from "./temporary_working_folder.ts";

const POLL_MS = 50 * MS;
/** A task's command is killed this long before this node's lease on the service expires. */
const LEASE_MARGIN_MS = 500 * MS;
/** A shell's exit code for a command that it cannot start. */
const NOT_STARTED = 127;

type Runtime = Pick<WorkerOptions, "sdk" | "threadPreload">;

/** Runs the command that `TASK_VARIABLE` describes, and returns its exit code. `scriptCommand` calls `runScript`. */
export async function runTask(runtime: Runtime, scriptCommand: readonly string[]): Promise<number> {
  const order = JSON.parse(process.env[TASK_VARIABLE]!) as TaskOrder;
  delete process.env[TASK_VARIABLE];
  const { service } = order;
  if (ownFolder() === undefined) markDescendants(service);
  else markSandboxed(service);
  const controls = followControlFile(order.controlFile);
  const opened = await openRelease(service, order.package);
  await protectOtherReleases(opened);
  enterPackage(opened, process.env["CELL_INSTANCE"]!, runtime.sdk);
  const watcher = new TreeWatcher();
  const tree = watcher.addTree();
  await openTunnels(service, programSettings(opened.manifest).uses, tree, warn);
  const hasLease = followLease(service);
  if (!hasLease()) throw new CellError("FAILED_PRECONDITION", `this node has lost the lease of ${service}`);
  const temporary = order.hasOwnFolder || (order.isBeforeRelease && !seesOwnFiles(opened))
    ? new TemporaryWorkingFolder(opened, warn)
    : undefined;
  if (temporary === undefined) await linkFilesOfTask(opened);
  let started: ReturnType<typeof spawn>;
  try {
    started = spawn(order, opened, scriptCommand, temporary?.path ?? dataDirectory(service));
  } catch (error) {
    warn(error instanceof CellError ? error.message : `${order.command[0]} cannot be started: ${spawnProblem(error)}`);
    return NOT_STARTED;
  }
  const { child, drained } = started;
  watcher.addGroup(child.pid);
  const send = (signal: NodeJS.Signals): boolean => succeeds(() => process.kill(-child.pid, signal));
  const polling = setInterval(() => {
    if (!hasLease()) send("SIGKILL");
    for (const { signal, size } of controls()) {
      if (signal !== undefined) send(signal);
      if (size !== undefined) child.terminal?.resize(size.columns, size.rows);
    }
  }, POLL_MS);
  const exitCode = await child.exited;
  clearInterval(polling);
  send("SIGKILL");
  await holdsWithin(Infinity, () => tree.kill(), { intervalMs: POLL_MS });
  watcher.removeGroup(child.pid);
  await drained;
  temporary?.close(exitCode === 0 ? "passed" : "failed");
  return exitCode;
}

/** Loads a file of a package as the main module. It has a process of its own, so that it cannot block its runner. */
export async function runScript([service, sha256, file, ...args]: readonly string[], runtime: Runtime): Promise<void> {
  const opened = await openRelease(service!, sha256!);
  enterPackage(opened, process.env["CELL_INSTANCE"]!, runtime.sdk);
  prepareTree(opened, runtime.threadPreload);
  process.argv.splice(1, Infinity, file!, ...args);
  // This makes `import.meta.main` true.
  Object.assign(Bun, { main: realpathSync(file!) });
  await importFile(file!, { log: () => {} });
}

/** Starts the command in a session of its own. `drained` resolves when its terminal has no more output. */
function spawn(
  { service, command, terminal, isBeforeRelease }: TaskOrder,
  opened: Package,
  scriptCommand: readonly string[],
  cwd: string,
): { child: Bun.Subprocess; drained?: Promise<void> } {
  const [{ folder }, data] = [serviceFiles(opened), dataDirectory(service)];
  // Expand `{data}` only for `before_release`. The arguments of `cell exec` may be SQL or code.
  const [word = "", ...args] = isBeforeRelease ? command.map((one) => one.replaceAll("{data}", () => data)) : command;
  const file = resolve(folder, word);
  const words = scriptOf(command) !== undefined && existsSync(file)
    ? [...scriptCommand, service, opened.sha256, file, ...args]
    : [findProgram(word, folder), ...args];
  const env = { PYTHONUNBUFFERED: "1", ...process.env, PATH: searchPath(folder), PWD: cwd };
  if (terminal === undefined) {
    return { child: Bun.spawn(words, { cwd, env, stdio: ["inherit", "inherit", "inherit"], detached: true }) };
  }
  const { promise: drained, resolve: onEnd } = Promise.withResolvers<void>();
  const { columns: cols, rows } = terminal.size;
  const child = Bun.spawn(words, {
    cwd,
    env: { ...env, TERM: terminal.name },
    // The write blocks while the caller reads slowly, which applies backpressure to the command.
    terminal: { cols, rows, data: (_, bytes) => writeFileSync(1, bytes), exit: () => onEnd() },
  });
  process.stdin.on("data", (keys: Buffer) => child.terminal!.closed || child.terminal!.write(keys));
  return { child, drained };
}

/**
 * Returns a function that checks whether the lease still holds. Each call resets the kernel timer that kills this
 * process at the lease's end.
 */
function followLease(service: string): () => boolean {
  const fence = process.env[FENCE_VARIABLE];
  if (fence === undefined) return () => true;
  const file = PermitFile.open(service);
  let untilMs = 0;
  return () => {
    // A read returns undefined if the agent writes the file at that moment, so this reads once more.
    const permit = file?.read() ?? file?.read();
    if (permit !== undefined) untilMs = permit.fence === Number(fence) ? permit.untilMs : 0;
    if (untilMs - bootMs() <= LEASE_MARGIN_MS) return false;
    dieAt(untilMs === ENDLESS_MS ? bootMs() + UNACKNOWLEDGED_MS : untilMs);
    return true;
  };
}

function warn(line: string): void {
  writeFileSync(2, `cell: ${line}\n`);
}
