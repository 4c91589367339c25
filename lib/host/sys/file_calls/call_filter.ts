import {
  ARCHITECTURES,
  assemble,
  BPF,
  CALL_DATA,
  type Instruction,
  INSTRUCTION_BYTES,
  VERDICT,
  when,
  X32_CALLS,
} from "../confinement/filter_program.ts";
import { errnoOf } from "../ffi/errno.ts";
import { libc } from "../ffi/libc.ts";
import { openLibrary } from "../ffi/open_library.ts";
import { currentPlatform } from "../ffi/platform_table.ts";
import { systemCall } from "../ffi/system_call.ts";

const { LOAD, SUBTRACT, IF_EQUAL, IF_ANY_BIT, RETURN } = BPF;
const { ALLOW, NOTIFY, ENOSYS, EOPNOTSUPP } = VERDICT;
/** The index in each pair of numbers below. */
const ABI = process.arch === "arm64" ? 1 : 0;

const NOTIFIED = {
  write: [1, 64],
  writev: [20, 66],
  pwrite64: [18, 68],
  pwritev: [296, 70],
  pwritev2: [328, 287],
  sendfile: [40, 71],
  splice: [275, 76],
  copy_file_range: [326, 285],
  truncate: [76, 45],
  ftruncate: [77, 46],
  fallocate: [285, 47],
  mmap: [9, 222],
  mprotect: [10, 226],
  pkey_mprotect: [329, 288],
  fsync: [74, 82],
  fdatasync: [75, 83],
  sync: [162, 81],
  syncfs: [306, 267],
} as const;
/** Asynchronous writes need no system call of their own. Programs fall back to plain writes on ENOSYS. */
const REFUSED = { io_setup: [206, 0], io_uring_setup: [425, 425] } as const;
const IOCTL = [16, 29] as const;
/** FICLONE and FICLONERANGE replace a file's contents. Programs fall back to copying. */
const CLONE_REQUESTS = [0x40049409, 0x4020940d];
const MAP_SHARED = 0x1;
const MAP_ANONYMOUS = 0x20;
const MAP_SYNC = 0x80000;
/** The code of libc's `mprotect` is shorter than this power of two. */
const FUNCTION_BYTES = 256;
/** All code of libc is shorter than this power of two. Since glibc 2.41, `fsync` makes its call in a shared function. */
const LIBC_BYTES = 2 ** 21;
const PR_SET_NO_NEW_PRIVS = 38;
const SET_MODE_FILTER = 1;
/** NEW_LISTENER and WAIT_KILLABLE_RECV. With the second, a signal does not interrupt a call that the listener has received. */
const FILTER_FLAGS = 8 | 32;

/** The bit for a writable mapping in the third argument of `mmap` and `mprotect`. */
export const PROT_WRITE = 0x2;

/** A system call of which the listener is notified. */
export type CallName = keyof typeof NOTIFIED;

/** The notified calls by their numbers on this machine. */
export const CALL_NAMES: ReadonlyMap<number, CallName> = new Map(
  Object.entries(NOTIFIED).map(([name, numbers]) => [numbers[ABI], name as CallName]),
);

/** Whether this machine's kernel supports the filter, as Linux does since 5.19. */
export function canInterceptWrites(): boolean {
  try {
    return process.platform === "linux" &&
      systemCall("testing seccomp", "seccomp", SET_MODE_FILTER, FILTER_FLAGS, 0) >= 0;
  } catch (error) {
    // The kernel checks the flags before it misses the program.
    return errnoOf(error) === "EFAULT";
  }
}

/** Puts this thread and all that it executes under the filter, and returns the listener's descriptor. */
export function installCallFilter(): number {
  return installFilter([
    [LOAD, CALL_DATA.ARCHITECTURE_AT],
    ...when(IF_EQUAL, ARCHITECTURES[ABI], rules()),
    [RETURN, ENOSYS],
  ]);
}

/**
 * Has a listener notified of this thread's `fsync` and `fdatasync`, and of those of its later threads, and returns the
 * listener's descriptor. Programs that they execute have libc at another address, and are not affected. It gives up no
 * privileges, so it throws EACCES unless this process has done that before, or is root's.
 */
export function installOwnSyncFilter(): number {
  const notify = ifCalledFrom(addressInLibc("fsync") - LIBC_BYTES, 2 * LIBC_BYTES, NOTIFY, ALLOW);
  return addFilter([
    [LOAD, CALL_DATA.ARCHITECTURE_AT],
    ...when(IF_EQUAL, ARCHITECTURES[ABI], [
      [LOAD, CALL_DATA.NUMBER_AT],
      ...[NOTIFIED.fsync, NOTIFIED.fdatasync].flatMap((numbers) => when(IF_EQUAL, numbers[ABI], notify)),
      [RETURN, ALLOW],
    ]),
    [RETURN, ALLOW],
  ]);
}

/** Like `installCallFilter`, with any filter. */
export function installFilter(instructions: readonly Instruction[]): number {
  systemCall("giving up new privileges", "prctl", PR_SET_NO_NEW_PRIVS, 1);
  return addFilter(instructions);
}

function addFilter(instructions: readonly Instruction[]): number {
  const filter = assemble(instructions);
  const program = BigUint64Array.of(BigInt(filter.length / INSTRUCTION_BYTES), libc().addressOf(filter));
  const attempted = "intercepting writes, which fails if a container manager intercepts system calls too";
  return systemCall(attempted, "seccomp", SET_MODE_FILTER, FILTER_FLAGS, program);
}

/**
 * This runtime may call `mprotect` before it has passed the listener on, and would then wait for ever. So the filter
 * exempts that function's address, which is a different one after `exec`.
 */
function notifyUnlessOwnMprotect(): Instruction[] {
  return ifCalledFrom(addressInLibc("mprotect"), FUNCTION_BYTES, ALLOW, NOTIFY);
}

function addressInLibc(name: string): number {
  const { dlsym } = openLibrary<{ dlsym(handle: null, name: Uint8Array): number }>([
    ...currentPlatform().libraries,
    "libdl.so.2",
  ], {
    dlsym: { args: ["ptr", "ptr"], returns: "ptr" },
  });
  return dlsym(null, Buffer.from(`${name}\0`));
}

/** Returns a verdict by whether the call comes from the code at `address`. `bytes` is a power of two. */
function ifCalledFrom(address: number, bytes: number, within: number, outside: number): Instruction[] {
  return [
    [LOAD, CALL_DATA.CALLER_AT + 4],
    ...when(IF_EQUAL, Math.floor(address / 2 ** 32), [
      [LOAD, CALL_DATA.CALLER_AT],
      [SUBTRACT, address % 2 ** 32],
      ...when(IF_ANY_BIT, 2 ** 32 - bytes, [[RETURN, outside]]),
      [RETURN, within],
    ]),
    [RETURN, outside],
  ];
}

function rules(): Instruction[] {
  const loadArgument = (index: number): Instruction => [LOAD, CALL_DATA.FIRST_ARGUMENT_AT + 8 * index];
  const returnFor = (values: readonly number[], verdict: number): Instruction[] =>
    values.flatMap((value) => when(IF_EQUAL, value, [[RETURN, verdict]]));
  return [
    [LOAD, CALL_DATA.NUMBER_AT],
    ...when(IF_ANY_BIT, X32_CALLS, [[RETURN, ENOSYS]]),
    ...returnFor(Object.values(REFUSED).map((numbers) => numbers[ABI]), ENOSYS),
    ...when(IF_EQUAL, IOCTL[ABI], [loadArgument(1), ...returnFor(CLONE_REQUESTS, EOPNOTSUPP), [RETURN, ALLOW]]),
    ...when(IF_EQUAL, NOTIFIED.mmap[ABI], [
      loadArgument(3),
      ...when(IF_ANY_BIT, MAP_ANONYMOUS, [[RETURN, ALLOW]]),
      // Only persistent memory supports MAP_SYNC, so a program that tries it can do without the mapping.
      ...when(IF_ANY_BIT, MAP_SYNC, [[RETURN, EOPNOTSUPP]]),
      ...when(IF_ANY_BIT, MAP_SHARED, [[RETURN, NOTIFY]]),
      [RETURN, ALLOW],
    ]),
    ...[NOTIFIED.mprotect, NOTIFIED.pkey_mprotect].flatMap((numbers) =>
      when(IF_EQUAL, numbers[ABI], [loadArgument(2), ...when(IF_ANY_BIT, PROT_WRITE, notifyUnlessOwnMprotect()), [
        RETURN,
        ALLOW,
      ]])
    ),
    ...returnFor([...CALL_NAMES.keys()], NOTIFY),
    [RETURN, ALLOW],
  ];
}
