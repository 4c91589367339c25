import { existsSync, realpathSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { CellError, holdsWithin, leaseTiming, MS, succeeds } from "../../base/mod.ts";
import {
  dataDirectory,
  ENDLESS_MS,
  markDescendants,
  markSandboxed,
  ownFolder,
  PermitFile,
} from "../../host/home/mod.ts";
import type { Interceptor } from "../../data/intercept/mod.ts";
import { connectIfConfined, type Launch } from "../../host/sandbox/mod.ts";
import { bootMs, dieAt, TreeWatcher } from "../../host/sys/mod.ts";
import {
  dataSettings,
  linkFilesOfTask,
  type Package,
  programSettings,
  scriptOf,
  seesOwnFiles,
  serviceFiles,
} from "../../package/mod.ts";
import { FENCE_VARIABLE } from "../../service/agent_api/mod.ts";
import { fillTemplates, importFile } from "../../service/mod.ts";
import { findProgram, localLaunch, openTunnels, spawnProblem, spawnProgram } from "../../service/program/mod.ts";
import {
  enterPackage,
  openContainer,
  openRelease,
  prepareTree,
  protectOtherReleases,
  serveSite,
  type WorkerOptions,
} from "../../worker/mod.ts";
import { followControlFile, TASK_VARIABLE, type TaskOrder } from "./control_file.ts";
import { TemporaryWorkingFolder } from "./temporary_working_folder.ts";

const POLL_MS = 50 * MS;
/** The terminal of an ended command counts as empty after this many polls without output. */
const QUIET_POLLS_MIN = 2;
/** A task's command is killed this long before this node's lease on the service expires. */
const LEASE_MARGIN_MS = 500 * MS;
/** A shell's exit code for a command that it cannot start. */
const NOT_STARTED = 127;
const CTRL_C = 3;
/** Of a terminal's local flags on Linux: off while a program reads Ctrl-C as a key (termios(3)). */
const ISIG = 1;

type Runtime = Pick<WorkerOptions, "sdk" | "threadPreload" | "interceptCommand">;

/** Runs the command that `TASK_VARIABLE` describes, and returns its exit code. `scriptCommand` calls `runScript`. */
export async function runTask(runtime: Runtime, scriptCommand: readonly string[]): Promise<number> {
  const order = JSON.parse(process.env[TASK_VARIABLE]!) as TaskOrder;
  delete process.env[TASK_VARIABLE];
  const { service } = order;
  if (ownFolder() === undefined) markDescendants(service);
  else markSandboxed(service);
  const controls = followControlFile(order.controlFile);
  const opened = await openRelease(service, order.package);
  if (opened.manifest.isConfined) connectIfConfined(warn);
  await protectOtherReleases(opened);
  enterPackage(opened, process.env["CELL_INSTANCE"]!, runtime.sdk);
  const watcher = new TreeWatcher();
  const tree = watcher.addTree();
  const container = await openContainer(opened, order.isBeforeRelease ? "before_release" : "exec", warn);
  if (!container?.isShared) {
    await openTunnels(service, programSettings(opened.manifest), tree, { container, serveSite }, warn);
  }
  if (container === undefined) fillTemplates();
  const hasLease = followLease(service);
  if (!hasLease()) throw new CellError("FAILED_PRECONDITION", `this node has lost the lease of ${service}`);
  const temporary = !container && (order.hasOwnFolder || (order.isBeforeRelease && !seesOwnFiles(opened)))
    ? new TemporaryWorkingFolder(opened, warn)
    : undefined;
  if (!container && !temporary) await linkFilesOfTask(opened);
  const interceptor = dataSettings(opened.manifest) && await interceptorOf(order, runtime);
  let started: ReturnType<typeof spawn>;
  try {
    const env = order.terminal === undefined ? {} : { TERM: order.terminal.name };
    const launch = container?.launch(order.command, env, order.terminal !== undefined) ??
      launchOf(order, opened, scriptCommand, temporary?.path ?? dataDirectory(service), env);
    started = spawn(interceptor?.wrap(launch) ?? launch, order, container !== undefined);
  } catch (error) {
    warn(error instanceof CellError ? error.message : `${order.command[0]} cannot be started: ${spawnProblem(error)}`);
    return NOT_STARTED;
  }
  const { child, drain } = started;
  watcher.addGroup(child.pid);
  const send = (signal: NodeJS.Signals): void => {
    if (container === undefined) succeeds(() => process.kill(-child.pid, signal));
    else container.signal(tree.descendants(), signal, "group");
  };
  if (child.terminal !== undefined && container?.takesTerminal === false) onCtrlC(child.terminal, () => send("SIGINT"));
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
  await drain?.();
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

async function interceptorOf(
  { service, hasOpenFiles = false }: TaskOrder,
  { interceptCommand }: Runtime,
): Promise<Interceptor | undefined> {
  const fence = process.env[FENCE_VARIABLE];
  if (fence === undefined) return undefined;
  const { interceptTask } = await import("../../data/gate/mod.ts");
  return await interceptTask({ service, fence: Number(fence), launcher: interceptCommand, log: warn }, hasOpenFiles);
}

/** The launch of a command that runs without an image. */
function launchOf(
  { service, command, isBeforeRelease }: TaskOrder,
  opened: Package,
  scriptCommand: readonly string[],
  cwd: string,
  env: Launch["env"],
): Launch {
  const { folder } = serviceFiles(opened);
  const data = dataDirectory(service);
  // Expand `{data}` only for `before_release`. The arguments of `cell exec` may be SQL or code.
  const [word = "", ...args] = isBeforeRelease ? command.map((one) => one.replaceAll("{data}", () => data)) : command;
  const file = resolve(folder, word);
  const isScript = scriptOf(command) !== undefined && existsSync(file);
  const program = isScript ? [...scriptCommand, service, opened.sha256, file] : [findProgram(word, folder)];
  return localLaunch([...program, ...args], folder, cwd, env);
}

/** Starts the command. After its end, `drain` waits until its terminal has no more output. */
function spawn(
  launch: Launch,
  { terminal }: TaskOrder,
  isImage: boolean,
): { child: Bun.Subprocess; drain?(): Promise<unknown> } {
  if (terminal === undefined) return { child: spawnProgram(launch, "inherit") };
  const { promise: ended, resolve: onEnd } = Promise.withResolvers<void>();
  let quietPolls = 0;
  const options: Bun.TerminalOptions = {
    cols: terminal.size.columns,
    rows: terminal.size.rows,
    data(_, bytes) {
      quietPolls = 0;
      // The write blocks while the caller reads slowly, which applies backpressure to the command.
      writeFileSync(1, bytes);
    },
    exit: () => onEnd(),
  };
  // A container needs a terminal that no session has yet. The runtime keeps such a one open, so it reports no end.
  const child = spawnProgram(launch, isImage ? new Bun.Terminal(options) : options);
  const isQuiet = (): boolean => quietPolls++ >= QUIET_POLLS_MIN;
  process.stdin.on("data", (keys: Buffer) => child.terminal!.closed || child.terminal!.write(keys));
  return { child, drain: () => isImage ? holdsWithin(Infinity, isQuiet, { intervalMs: POLL_MS }) : ended };
}

/** Calls `interrupt` when the kernel would send SIGINT, if `terminal` were the command's controlling one. */
function onCtrlC(terminal: Bun.Terminal, interrupt: () => void): void {
  process.stdin.on("data", (keys: Buffer) => {
    if (keys.includes(CTRL_C) && (terminal.localFlags & ISIG) !== 0) interrupt();
  });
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
  let leaseMs: number | undefined;
  return () => {
    // A read returns undefined if the agent writes the file at that moment, so this reads once more.
    const permit = file?.read() ?? file?.read();
    if (permit !== undefined) {
      untilMs = permit.fence === Number(fence) ? permit.untilMs : 0;
      leaseMs = permit.leaseMs;
    }
    if (untilMs - bootMs() <= LEASE_MARGIN_MS) return false;
    dieAt(untilMs === ENDLESS_MS ? bootMs() + leaseTiming(leaseMs).unacknowledgedMs : untilMs);
    return true;
  };
}

function warn(line: string): void {
  writeFileSync(2, `cell: ${line}\n`);
}
