/** Both sides of `cell __container`, which runs this machine's shell as an image, with the code of an image's worker. */
import { copyFileSync, existsSync, mkdirSync, mkdtempSync } from "node:fs";
import { dirname, isAbsolute, join } from "node:path";
import { toCellError } from "../../base/mod.ts";
import { cacheDirectory } from "../../host/home/mod.ts";
import {
  bubblewrapConfiner,
  canEnterSandboxes,
  enterSandbox,
  holdTrial,
  type Launch,
  outboundProblem,
  removeTree,
  type SandboxPlan,
  systemFiles,
  systemProgram,
  tryWorker,
} from "../../host/sandbox/mod.ts";
import { Container } from "./container.ts";
import { type ContainerOrder, takeContainerOrder, withContainerOrder } from "./container_order.ts";
import { PROCESSORS_FOLDER } from "./kernel_files.ts";
import { readRunningContainer } from "./running_container.ts";

const SHELL = "/bin/sh";
/** It prints a line, and then waits until its stdin ends. */
const PROGRAM = ": >/file && : >/volume/file && echo && read line";
/** It passes only among the program's files. */
const COMMAND = "[ -e /file ] && [ -e /volume/file ]";

/**
 * Starts a container and enters it, and returns why that failed. `command` calls `runTrialContainer`. Call it only if
 * there is no `imageProblem`, which is cheaper and knows more remedies.
 */
export async function trialContainerProblem(command: readonly string[]): Promise<string | undefined> {
  using cleanup = new DisposableStack();
  const folder = cleanup.adopt(mkdtempSync(join(cacheDirectory(), "container-")), removeTree);
  const order = trialOrder(folder);
  const [executable, script] = command.filter((word) => isAbsolute(word));
  const code = [executable!, ...script === undefined ? [] : [dirname(script)], order.bubblewrap, PROCESSORS_FOLDER];
  const plan: SandboxPlan = {
    instance: "doctor@1",
    level: "bubblewrap",
    view: "own",
    hidden: [],
    read: [...systemFiles(), ...code.filter(existsSync)],
    write: [folder],
    ownFolder: folder,
    network: "all",
    container: { hasOutbound: order.hasOutbound },
    limits: {},
    isRequired: false,
  };
  const worker = { command: [...command, folder], env: {} };
  const enter = (pid: number): Launch => {
    const { running } = readRunningContainer(order.scratchFolder)!;
    return enterSandbox(pid, withContainerOrder(worker, { ...order, running }));
  };
  const launch = bubblewrapConfiner("own", []).wrap(plan, withContainerOrder(worker, order));
  return await tryWorker(launch, { enter: canEnterSandboxes() ? enter : undefined });
}

/** The side of `trialContainerProblem` that runs in the sandbox. It exits, and prints the reason of a failure. */
export async function runTrialContainer([folder = ""]: string[]): Promise<void> {
  const order = takeContainerOrder();
  const container = await Container.open(order, {
    service: "doctor",
    shortName: "doctor",
    dataFolder: join(folder, "data"),
    filesFolder: folder,
    volumes: ["/volume"],
    mounts: {},
    uses: [],
    limits: {},
    isTask: order.running !== undefined,
  }, exitWith).catch((error: unknown) => exitWith(toCellError(error).message));
  const { command, env, files } = container.launch([SHELL, "-c", container.isShared ? COMMAND : PROGRAM], {});
  const stdio = ["pipe", "pipe", "inherit", ...files] as ["pipe", "pipe", "inherit"];
  const shell = Bun.spawn([...command], { env, stdio });
  const { done } = await shell.stdout.getReader().read();
  if (done) process.exit(await shell.exited);
  container.share();
  await holdTrial();
}

function exitWith(problem: string): never {
  console.error(problem);
  process.exit(1);
}

/** Makes an image of this machine's shell in `folder`. */
function trialOrder(folder: string): ContainerOrder {
  for (const name of ["root", "scratch", "data"]) mkdirSync(join(folder, name));
  const files = shellFiles();
  for (const file of files) {
    mkdirSync(join(folder, "root", dirname(file)), { recursive: true });
    copyFileSync(file, join(folder, "root", file));
  }
  const env = { LD_LIBRARY_PATH: [...new Set(files.map(dirname))].join(":") };
  return {
    root: join(folder, "root"),
    config: { entrypoint: [], cmd: [], env, user: "", workdir: "", volumes: [], ports: [], stopSignal: "" },
    env: {},
    scratchFolder: join(folder, "scratch"),
    bubblewrap: systemProgram("bwrap")!,
    hasOutbound: outboundProblem() === undefined,
  };
}

/** The shell with its loader and libraries. A static shell has none. */
function shellFiles(): string[] {
  const { stdout } = Bun.spawnSync([SHELL, "-c", `ldd ${SHELL}`], { env: { PATH: "/usr/bin:/bin" }, stderr: "ignore" });
  return [...new Set([SHELL, ...stdout.toString().match(/\/\S+(?= \(0x)/g) ?? []])];
}
