import { lastError } from "./errno.ts";
import { libc } from "./libc.ts";
import { type Errno, openLibrary } from "./open_library.ts";
import { currentPlatform } from "./platform_table.ts";

/** Numbers of Linux's system calls that not every libc has a function for: on x64, then on arm64. */
const NUMBERS = {
  capget: [125, 90],
  capset: [126, 91],
  dup3: [292, 24],
  epoll_ctl: [233, 21],
  fcntl: [72, 25],
  getpeername: [52, 205],
  ioctl: [16, 29],
  socket: [41, 198],
  socketpair: [53, 199],
  mount: [165, 40],
  syncfs: [306, 267],
  mount_setattr: [442, 442],
  move_mount: [429, 429],
  unshare: [272, 97],
  pidfd_open: [434, 434],
  pipe2: [293, 59],
  prctl: [157, 167],
  prlimit64: [302, 261],
  seccomp: [317, 277],
  getcpu: [309, 168],
  sched_getaffinity: [204, 123],
  sched_setaffinity: [203, 122],
  sched_setattr: [314, 274],
  landlock_create_ruleset: [444, 444],
  landlock_add_rule: [445, 445],
  landlock_restrict_self: [446, 446],
} as const;

interface Functions extends Errno {
  syscall(number: number, ...args: (number | bigint)[]): number;
}

let opened: Functions | undefined;

/**
 * Makes a raw Linux system call; an array is passed by its address. On failure, throws an error whose message begins
 * with `attempted`.
 */
export function systemCall(
  attempted: string,
  name: keyof typeof NUMBERS,
  ...args: (number | ArrayBufferView)[]
): number {
  const { syscall, errno } = opened ??= openLibrary<Functions>(currentPlatform().libraries, {
    syscall: { args: ["i64", "u64", "u64", "u64", "u64", "u64"], returns: "int" },
  });
  const [a = 0, b = 0, c = 0, d = 0, e = 0] = args.map((arg) =>
    typeof arg === "number" ? arg : libc().addressOf(new Uint8Array(arg.buffer, arg.byteOffset, arg.byteLength))
  );
  const result = syscall(NUMBERS[name][process.arch === "arm64" ? 1 : 0], a, b, c, d, e);
  if (result === -1) throw lastError(attempted, errno());
  return result;
}
