import { constants, lstatSync } from "node:fs";
import { orElse, setBounded } from "../../../base/mod.ts";
import { textIfReadable } from "../files/read_if_readable.ts";
import { PROT_WRITE } from "./call_filter.ts";
import type { Notification } from "./call_listener.ts";
import { describeCall, type FileCall } from "./describe_call.ts";

const READ_ONLY_MAX = 65_536;
/** Matches the range and the inode of a shared mapping that is not writable, in proc_pid_maps(5). */
const READ_ONLY = /^(\w+)-(\w+) .-.s \S+ \S+ (\d+)/gm;

/** Follows the calls `mmap` and `mprotect` of one program. */
export class SharedMappings {
  /** The files that were mapped for reading through a writable descriptor, by inode. Only they can become writable. */
  readonly #readOnly = new Map<number, FileCall>();

  /** Returns the files that the program can change through memory once this call has run. */
  madeWritable(notification: Notification): FileCall[] {
    const { name, thread, args } = notification;
    if (name !== "mmap") return this.#readOnly.size === 0 ? [] : this.#filesIn(thread, args[0]!, args[0]! + args[1]!);
    const call = describeCall(notification);
    if (call === undefined) return [];
    if (Number(args[2]) & PROT_WRITE) return [call];
    // The permissions of the link show how the file was opened.
    const mode = orElse(() => lstatSync(`/proc/${thread}/fd/${BigInt.asIntN(32, args[4]!)}`).mode, 0);
    if (mode & constants.S_IWUSR) setBounded(this.#readOnly, call.inode, call, READ_ONLY_MAX);
    return [];
  }

  #filesIn(thread: number, start: bigint, end: bigint): FileCall[] {
    return [...(textIfReadable(`/proc/${thread}/maps`) ?? "").matchAll(READ_ONLY)]
      .filter(([, from, to]) => BigInt(`0x${from}`) < end && start < BigInt(`0x${to}`))
      .flatMap(([, , , inode]) => this.#readOnly.get(Number(inode)) ?? []);
  }
}
