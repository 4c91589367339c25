import { closeSync, readFileSync } from "node:fs";
import { logFailure } from "../../base/mod.ts";
import {
  type Capability,
  closeToOtherProcesses,
  dropPrivileges,
  execute,
  type FolderMount,
  inheritable,
  type LandlockRules,
  makeDevicesReadOnly,
  mountPrivately,
  redirect,
  restrictByLandlock,
  restrictBySeccomp,
  restrictSignals,
} from "../sys/mod.ts";

/** The agent's instructions for the launcher, passed as JSON in an open file. */
export interface MountOrder {
  readonly mounts: readonly FolderMount[];
  readonly env: { readonly [name: string]: string };
}

/** The instructions for a Landlock sandbox. */
export interface LaunchOrder extends MountOrder, LandlockRules {
  /** The only capabilities that a worker of root keeps. */
  readonly capabilities: readonly Capability[];
  /** Whether the launcher makes /dev read-only first. */
  readonly guardsDevices: boolean;
}

/** The instructions for a launcher that has entered a running sandbox. */
export interface EntryOrder extends Pick<MountOrder, "env"> {
  readonly folder: string;
}

/** The launcher's first argument in a running sandbox. Its first file is an `EntryOrder`. */
export const ENTERED = "entered";
/** The launcher's first argument when bubblewrap does all else, and only signals are left to restrict. */
export const SIGNALS_ONLY = "signals";
/** The launcher's first argument when it only makes /dev read-only for bubblewrap. The number of files to pass on follows. */
export const DEVICES_ONLY = "devices";
/** The launcher's first argument for a worker without a sandbox. The descriptor of a `MountOrder` follows. */
export const MOUNTS_ONLY = "mounts";
/** The first file descriptor after stdin, stdout and stderr. */
export const FIRST_FILE = 3;

/**
 * Confines this process and then executes `command` in it. `how` is one of the constants above, or the descriptor of
 * a file with a `LaunchOrder`. The `exec` is needed because Landlock restricts only one thread, and the runtime starts
 * several before any of our code runs.
 */
export function launchConfined([how, ...command]: readonly string[]): never {
  // Leave the working directory: the runtime looks there for missing libraries, and the service can write to it.
  const folder = process.cwd();
  process.chdir("/");
  if (how === ENTERED) return executeEntered(command);
  if (how === SIGNALS_ONLY) restrictSignals();
  if (how === DEVICES_ONLY) {
    guardDevices();
    const count = Number(command.shift());
    for (let fd = FIRST_FILE; fd < FIRST_FILE + count; fd++) passFileOn(fd);
  }
  const env = how === SIGNALS_ONLY || how === DEVICES_ONLY
    ? process.env
    : how === MOUNTS_ONLY
    ? mountAsOrdered(Number(command.shift())).env
    : obey(Number(how));
  process.chdir(folder);
  return execute({ command, env, ignoredSignals: [], heldSignals: [] });
}

function executeEntered(command: readonly string[]): never {
  const { env, folder } = JSON.parse(readFileSync(FIRST_FILE, "utf8")) as EntryOrder;
  closeSync(FIRST_FILE);
  // The runtime's other threads keep all capabilities, and the service could reach them through this one's memory.
  closeToOtherProcesses();
  dropPrivileges([]);
  restrictBySeccomp({ sharesPids: false });
  process.chdir(folder);
  return execute({ command, env, ignoredSignals: [], heldSignals: [] });
}

function mountAsOrdered<Order extends MountOrder>(fd: number): Order {
  const order: Order = JSON.parse(readFileSync(fd, "utf8"));
  closeSync(fd);
  if (order.mounts.length > 0) mountPrivately(order.mounts);
  return order;
}

function obey(fd: number): LaunchOrder["env"] {
  const order = mountAsOrdered<LaunchOrder>(fd);
  if (order.guardsDevices) guardDevices();
  dropPrivileges(order.capabilities);
  restrictByLandlock(order);
  restrictBySeccomp({ sharesPids: true, isOffline: !order.allowsTcp });
  return order.env;
}

/**
 * Makes /dev read-only, and only warns if that fails. A security module may refuse the mount, and the rest of the
 * sandbox works without it.
 */
function guardDevices(): void {
  logFailure(console.error, "warn: this service can change the modes of the machine's devices", makeDevicesReadOnly);
}

/**
 * Lets a descriptor survive `exec`. The runtime marks inherited descriptors as close-on-exec, and
 * duplicating one onto its own number clears that flag.
 */
export function passFileOn(fd: number): void {
  const copy = inheritable(fd);
  redirect(copy.fd, fd);
  copy.close();
}
