/**
 * `cell exec` shares the root, the network, the processes and the IPC of a running instance, so that `psql` finds its
 * server and `nginx -s reload` its master. The worker leaves a record in its scratch folder, the agent starts the
 * task's runner in that worker's namespaces, and the runner starts a bubblewrap that joins the program's.
 */
import { existsSync, realpathSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CellError, orElse } from "../../base/mod.ts";
import { FIRST_FILE, type Launch, type SandboxPlan, temporaryFolderOf } from "../../host/sandbox/mod.ts";
import {
  allPids,
  jsonIfReadable,
  type ProcessEntry,
  processEntry,
  refuseAmbientCapabilities,
  textIfReadable,
} from "../../host/sys/mod.ts";
import { namespaceAt, namespaceOf, openAllNamespaces, openOwnerOfNamespace } from "../../host/sys/namespaces/mod.ts";
import { resolveInRoot } from "../store/mod.ts";
import type { RootView } from "./container_root.ts";

const RECORD = "running.v1.json";
/** Matches the status of the first process of a nested pid namespace. */
const IS_INIT = /^NSpid:.*\d\t1$/m;
const SHELL = "/bin/sh";
/** A session's leader takes a terminal by opening it. bubblewrap cannot be that leader: it would die of the user's Ctrl-C. */
const TAKE_TERMINAL = [SHELL, "-c", ': </proc/self/fd/0; exec "$@"', "sh"];
/**
 * bubblewrap finishes its work among the image's processes, without a filter and with a descriptor of the worker's /proc.
 * The kernel closes a process to those that lack one of its capabilities, and this one has no effect in a user namespace.
 */
const SHIELD = ["--cap-add", "CAP_WAKE_ALARM"];

/** The open user namespace of each joined container, by its first process. A health check joins it again and again. */
const owners = new Map<number, number>();

/** The record of a container whose program is ready. */
export interface RunningContainer {
  readonly view: RootView;
  /** The variables with its own address and those of `uses`. */
  readonly addresses: Readonly<Record<string, string>>;
}

/** Lets `findRunningContainer` find this worker's container. */
export function recordRunningContainer(scratchFolder: string, running: RunningContainer): void {
  writeFileSync(join(scratchFolder, RECORD), JSON.stringify(running));
}

/** Returns the record in a worker's scratch folder, and when it was written. Undefined if its program is not ready. */
export function readRunningContainer(
  scratchFolder: string,
): { readonly running: RunningContainer; readonly readyAtMs: number } | undefined {
  const path = join(scratchFolder, RECORD);
  return jsonIfReadable(path, (running: RunningContainer) => ({ running, readyAtMs: statSync(path).mtimeMs }));
}

/** Returns the container of a worker, with its first process. Undefined if its program is not ready, or has ended. */
export function findRunningContainer(
  plan: SandboxPlan,
  workerPid: number,
): { readonly running: RunningContainer; readonly init: ProcessEntry } | undefined {
  const running = readRunningContainer(temporaryFolderOf(plan.ownFolder))?.running;
  const init = running && initInRoot(`/proc/${workerPid}/root${running.view.path}`);
  return running && init && { running, init };
}

/**
 * Returns the start of a launch that runs a command among the processes of a running container. `bubblewrap` is that
 * program with its options, and `files` are those that it reads. The command's words follow. It restricts this thread, which has to start the launch.
 */
export function joinProcesses(
  view: RootView,
  bubblewrap: readonly string[],
  files: readonly number[],
  hasTerminal: boolean,
): Pick<Launch, "command" | "files"> {
  const pid = initInRoot(view.path)?.pid;
  if (pid === undefined) throw new CellError("UNAVAILABLE", "the instance has just ended. Run the command again");
  // It stays open in this process, where nsenter finds it without passing it on to the command.
  const owner = owners.getOrInsertComputed(pid, () => openOwnerOfNamespace(pid, "pid"));
  const hasOwnIpc = namespaceOf(pid, "ipc") !== namespaceOf("self", "ipc");
  const hasOwnUsers = namespaceOf(pid, "user") !== namespaceAt(owner);
  const namespaces = String(FIRST_FILE + files.length);
  // The command needs no `SHIELD`, and loses it when bubblewrap executes it. A command of root keeps it.
  refuseAmbientCapabilities();
  return {
    command: [
      // As in `enterSandbox`, each namespace is named by its file.
      ...["nsenter", `--user=${realpathSync("/proc/self")}/fd/${owner}`, "--preserve-credentials"],
      ...(hasOwnIpc ? ["uts", "ipc"] : ["uts"]).map((kind) => `--${kind}=/proc/${pid}/ns/${kind}`),
      ...["--", ...bubblewrap, ...SHIELD, "--new-session", "--pidns", namespaces],
      ...hasOwnUsers ? ["--userns2", namespaces] : [],
      // bubblewrap leaves the descriptors of namespaces open in the command, but closes that of `--block-fd`.
      ...["--block-fd", namespaces, "--"],
      ...hasTerminal && canTakeTerminal(view) ? TAKE_TERMINAL : [],
    ],
    files: [...files, openAllNamespaces(pid)],
  };
}

/** Whether a command that joins a container can make its terminal the controlling one. That takes the image's shell. */
export function canTakeTerminal({ path }: RootView): boolean {
  return orElse(() => existsSync(resolveInRoot(path, SHELL)), false);
}

/** Returns the first process of the container whose root is the overlay at `root`. Each sidecar has another overlay. */
function initInRoot(root: string): ProcessEntry | undefined {
  const deviceOf = (path: string): number | undefined => orElse(() => statSync(path).dev, undefined);
  const device = deviceOf(root);
  if (device === undefined) return undefined;
  return allPids()
    .filter((pid) => deviceOf(`/proc/${pid}/root`) === device)
    .filter((pid) => IS_INIT.test(textIfReadable(`/proc/${pid}/status`) ?? ""))
    .flatMap((pid) => processEntry(pid) ?? [])
    .sort((one, other) => one.startTicks - other.startTicks)[0];
}
