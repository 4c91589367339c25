import { closeSync } from "node:fs";
import { lastError } from "../ffi/errno.ts";
import { type Libc, libc } from "../ffi/libc.ts";
import {
  currentPlatform,
  SIGNAL_ACTION_BYTES_MAX,
  SIGNAL_IGNORED,
  SIGNAL_SET_BYTES_MAX,
} from "../ffi/platform_table.ts";
import { cString } from "../ffi/c_string.ts";

/** The options of `execute`. */
export interface ExecuteOptions {
  /** Program and arguments; the program is a path. */
  readonly command: readonly string[];
  /** The value of argv[0], which `ps` shows. @default its path */
  readonly title?: string;
  readonly env: { readonly [name: string]: string | undefined };
  /** Signals that are ignored until the new program installs handlers, so that they do not kill it. */
  readonly ignoredSignals: readonly NodeJS.Signals[];
  /**
   * Signals that stay pending until the new program calls `releaseSignals`. A signal that arrives just before the
   * `exec` can still go to another thread of this program, and is then lost.
   */
  readonly heldSignals: readonly NodeJS.Signals[];
}

/**
 * Replaces this process's program (execve(2)). The pid, the parent and the children stay. Memory and timers are lost,
 * and all files are closed except the standard ones and those from `inheritable`. On failure it throws, and nothing has
 * changed.
 */
export function execute({ command, title, env, ignoredSignals, heldSignals }: ExecuteOptions): never {
  const functions = libc();
  const [path = "", ...args] = command;
  const assignments = Object.entries(env).flatMap(([name, value]) => value === undefined ? [] : [`${name}=${value}`]);
  const argv = new StringTable(functions, [title ?? path, ...args]);
  const envp = new StringTable(functions, assignments);
  const restore = ignoredSignals.map((signal) => ignore(functions, signal));
  maskSignals(heldSignals, "block");
  functions.execve(cString(path), argv.pointers, envp.pointers);
  const error = lastError(`executing ${path} with ${args.length} arguments`);
  releaseSignals(heldSignals);
  for (const undo of restore) undo();
  throw error;
}

/**
 * Duplicates a descriptor so that the copy survives `execute`. Children that the runtime spawns do not inherit it,
 * because the runtime closes all descriptors that it is not asked to pass.
 */
export function inheritable(fd: number): { readonly fd: number; close(): void } {
  // A copy, because dup(2) makes one without FD_CLOEXEC. fcntl(2) takes a variable number of arguments, which cannot be
  // called as a plain function on every platform.
  const copy = libc().dup(fd);
  if (copy === -1) throw lastError(`copying file descriptor ${fd}`);
  return { fd: copy, close: () => closeSync(copy) };
}

/** Unblocks the signals that were blocked before `exec`. Install their handlers first. */
export function releaseSignals(signals: readonly NodeJS.Signals[]): void {
  maskSignals(signals, "unblock");
}

/** Blocks or unblocks signals for this thread, and for the program that it executes. */
function maskSignals(names: readonly NodeJS.Signals[], how: "block" | "unblock"): void {
  const set = new Uint8Array(SIGNAL_SET_BYTES_MAX);
  for (const name of names) {
    const bit = numberOf(name) - 1;
    set[bit >> 3]! |= 1 << (bit & 7);
  }
  libc().pthread_sigmask(currentPlatform().signalMask[how], set, null);
}

function numberOf(name: NodeJS.Signals): number {
  return process.getBuiltinModule("node:os").constants.signals[name];
}

/** Ignores a signal, and returns a function that restores its previous action. */
function ignore(functions: Libc, name: NodeJS.Signals): () => void {
  const signal = numberOf(name);
  const action = new Uint8Array(SIGNAL_ACTION_BYTES_MAX);
  functions.sigaction(signal, null, action);
  functions.signal(signal, SIGNAL_IGNORED);
  return () => functions.sigaction(signal, action, null);
}

/** `char *const []`: pointers to strings that end in a zero, and a null pointer. */
class StringTable {
  /** Keeps the strings alive that `pointers` points to. */
  readonly strings: readonly Uint8Array[];
  readonly pointers: BigUint64Array;

  constructor({ addressOf }: Libc, texts: readonly string[]) {
    this.strings = texts.map(cString);
    this.pointers = new BigUint64Array(texts.length + 1);
    for (const [index, bytes] of this.strings.entries()) this.pointers[index] = addressOf(bytes);
  }
}
