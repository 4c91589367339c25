import { libc } from "../ffi/libc.ts";
import { systemCall } from "../ffi/system_call.ts";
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
} from "./filter_program.ts";

/**
 * A supported CPU architecture. Each also runs programs of its 32-bit predecessor, which has other system call numbers.
 */
export type Processor = "x64" | "arm64";

/** The options of `seccompFilter`. */
export interface FilterOptions {
  /**
   * Whether the sandbox has no pid namespace. The filter then also blocks access to other processes' resource limits.
   * @default false
   */
  readonly sharesPids?: boolean;
  /** Whether changes of user, group and owner succeed and do nothing, as an image with one user needs. @default false */
  readonly hasOneUser?: boolean;
  /**
   * Whether the sandbox holds a stranger's code. The filter then also refuses new processes, memory that belongs to no
   * process, sockets that no network namespace confines, and all 32-bit calls. @default false
   */
  readonly isLent?: boolean;
  /** Whether only Unix and netlink sockets may be opened. Landlock alone would leave UDP open. @default false */
  readonly isOffline?: boolean;
  /** The CPU architecture to build the filter for. @default this machine's */
  readonly processor?: Processor;
}

/** A number for each ABI: x64, arm64, i386 and arm, in this order; null if the ABI lacks it. */
type PerAbi = readonly [number | null, number | null, number | null, number | null];

const ABIS_OF: { readonly [processor in Processor]: readonly (0 | 1 | 2 | 3)[] } = { x64: [0, 2], arm64: [1, 3] };

/** System calls added since Linux 5.1 have the same number in every ABI. */
const everywhere = (number: number): PerAbi => [number, number, number, number];

/** The calls that fail with EPERM whatever their arguments are. */
const REFUSED: { readonly [name: string]: PerAbi } = {
  mount: [165, 40, 21, 21],
  umount: [null, null, 22, null],
  umount2: [166, 39, 52, 52],
  pivot_root: [155, 41, 217, 218],
  open_tree: everywhere(428),
  move_mount: everywhere(429),
  fsopen: everywhere(430),
  fsconfig: everywhere(431),
  fsmount: everywhere(432),
  fspick: everywhere(433),
  mount_setattr: everywhere(442),
  open_tree_attr: everywhere(467),
  ptrace: [101, 117, 26, 26],
  bpf: [321, 280, 357, 386],
  perf_event_open: [298, 241, 336, 364],
  keyctl: [250, 219, 288, 311],
  add_key: [248, 217, 286, 309],
  request_key: [249, 218, 287, 310],
  init_module: [175, 105, 128, 128],
  finit_module: [313, 273, 350, 379],
  delete_module: [176, 106, 129, 129],
  kexec_load: [246, 104, 283, 347],
  kexec_file_load: [320, 294, null, 401],
  userfaultfd: [323, 282, 374, 388],
  io_uring_setup: everywhere(425),
  io_uring_enter: everywhere(426),
  io_uring_register: everywhere(427),
};

/** The calls that do nothing with `hasOneUser`. The 32-bit ABIs have the forms for 32-bit ids here. */
const CHANGES_OF_USER: { readonly [name: string]: PerAbi } = {
  chown: [92, null, 212, 212],
  fchown: [93, 55, 207, 207],
  lchown: [94, null, 198, 198],
  fchownat: [260, 54, 298, 325],
  setuid: [105, 146, 213, 213],
  setgid: [106, 144, 214, 214],
  setreuid: [113, 145, 203, 203],
  setregid: [114, 143, 204, 204],
  setresuid: [117, 147, 208, 208],
  setresgid: [119, 149, 210, 210],
  setgroups: [116, 159, 206, 206],
};

/** The calls that fail with `isLent`, which admits no 32-bit ABI. */
const REFUSED_IF_LENT: { readonly [name: string]: PerAbi } = {
  fork: [57, null, null, null],
  vfork: [58, null, null, null],
  memfd_create: [319, 279, null, null],
  memfd_secret: everywhere(447),
  shmget: [29, 194, null, null],
  semget: [64, 190, null, null],
  msgget: [68, 186, null, null],
  mq_open: [240, 180, null, null],
  // The number of watches is limited for each user, so a stranger could use up those of the owner.
  inotify_add_watch: [254, 27, null, null],
};
const CLONE: PerAbi = [56, 220, 120, 120];
const CLONE_THREAD = 0x10000;
const SOCKET: PerAbi = [41, 198, 359, 281];
/** The older entry of i386 to all socket calls. It passes its arguments in memory, which a filter cannot read. */
const SOCKETCALL: PerAbi = [null, null, 102, null];
/** AF_UNIX and AF_NETLINK. */
const OFFLINE_FAMILIES = [1, 16];
/** AF_UNIX, AF_INET and AF_INET6. Others, such as AF_VSOCK, lead out of a network namespace. */
const LENT_FAMILIES = [1, 2, 10];

/** `clone` and `unshare`: their first argument may ask for a user namespace. */
const WITH_CLONE_FLAGS: readonly PerAbi[] = [CLONE, [272, 97, 310, 337]];
const CLONE_NEWUSER = 0x10000000;
/** The first argument of `prlimit64` can name any process of the same user. Landlock does not restrict that. */
const PRLIMIT64: PerAbi = [302, 261, 340, 369];
/**
 * `clone3` passes its flags in memory, which a filter cannot read. It gets ENOSYS, so that libc falls back to `clone`.
 */
const CLONE3 = 435;

const { LOAD, IF_EQUAL, IF_ANY_BIT, RETURN } = BPF;
const { NUMBER_AT, ARCHITECTURE_AT, FIRST_ARGUMENT_AT } = CALL_DATA;
const { ALLOW, SKIP, EPERM, EACCES, ENOSYS } = VERDICT;
/** The number of `prctl` on x64 and on arm64. */
const PRCTL = [157, 167] as const;
const PR_CAP_AMBIENT = 47;
const PR_SET_SECCOMP = 22;
const SECCOMP_MODE_FILTER = 2;

/**
 * The filter of a sandbox, as bubblewrap reads it. It refuses mounts, ptrace, bpf, perf, the kernel's keys, modules, kexec,
 * userfaultfd, io_uring and new user namespaces with EPERM. All other calls pass. Linux 5.11 and later skip the filter for every
 * call that is allowed whatever its arguments are.
 *
 * An allowlist would break with each new libc or runtime, so a dangerous new call passes until it is added here. A
 * refusal does not kill, because libraries probe for io_uring and go on without it.
 */
export function seccompFilter(options: FilterOptions = {}): Uint8Array {
  const { processor = process.arch === "arm64" ? "arm64" : "x64" } = options;
  const abis = options.isLent ? ABIS_OF[processor].slice(0, 1) : ABIS_OF[processor];
  const program: Instruction[] = [
    [LOAD, ARCHITECTURE_AT],
    ...abis.flatMap((abi) => when(IF_EQUAL, ARCHITECTURES[abi], rulesOf(abi, options))),
    [RETURN, ENOSYS],
  ];
  return assemble(program);
}

/** Puts this thread, and all that it executes or starts, under `seccompFilter`. Call `dropPrivileges` first. */
export function restrictBySeccomp(options: FilterOptions = { sharesPids: true }): void {
  applyFilter(seccompFilter(options));
}

let refusesAmbient = false;

/**
 * Keeps this thread and its future children from making a capability ambient, so that a program which is not root starts
 * without any. Calls of other architectures pass, because this is no barrier. Throws on failure.
 */
export function refuseAmbientCapabilities(): void {
  // Filters add up, and the kernel takes only so many.
  if (refusesAmbient) return;
  refusesAmbient = true;
  const abi = process.arch === "arm64" ? 1 : 0;
  const ifAmbient: Instruction[] = [[LOAD, FIRST_ARGUMENT_AT], ...when(IF_EQUAL, PR_CAP_AMBIENT, [[RETURN, EPERM]])];
  const ifPrctl: Instruction[] = [[LOAD, NUMBER_AT], ...when(IF_EQUAL, PRCTL[abi], ifAmbient)];
  applyFilter(assemble([[LOAD, ARCHITECTURE_AT], ...when(IF_EQUAL, ARCHITECTURES[abi], ifPrctl), [RETURN, ALLOW]]));
}

function applyFilter(filter: Uint8Array): void {
  // struct sock_fprog { u16 len; struct sock_filter *filter; }
  const program = BigUint64Array.of(BigInt(filter.length / INSTRUCTION_BYTES), libc().addressOf(filter));
  systemCall("applying a seccomp filter", "prctl", PR_SET_SECCOMP, SECCOMP_MODE_FILTER, program);
}

function rulesOf(abi: 0 | 1 | 2 | 3, { sharesPids, hasOneUser, isLent, isOffline }: FilterOptions): Instruction[] {
  const numbersOf = (calls: readonly PerAbi[]): number[] => calls.flatMap((numbers) => numbers[abi] ?? []);
  const unlessUserNamespace: Instruction[] = [
    [LOAD, FIRST_ARGUMENT_AT],
    ...when(IF_ANY_BIT, CLONE_NEWUSER, [[RETURN, EPERM]]),
    [RETURN, ALLOW],
  ];
  const ifOwnProcess: Instruction[] = [[LOAD, FIRST_ARGUMENT_AT], ...when(IF_EQUAL, 0, [[RETURN, ALLOW]]), [
    RETURN,
    EPERM,
  ]];
  const skipped = hasOneUser ? Object.values(CHANGES_OF_USER) : [];
  return [
    [LOAD, NUMBER_AT],
    ...when(IF_ANY_BIT, X32_CALLS, [[RETURN, ENOSYS]]),
    ...when(IF_EQUAL, CLONE3, [[RETURN, ENOSYS]]),
    ...numbersOf(Object.values(REFUSED)).flatMap((number) => when(IF_EQUAL, number, [[RETURN, EPERM]])),
    ...isLent ? lentRulesOf(abi) : [],
    ...isOffline ? offlineRulesOf(abi) : [],
    ...numbersOf(skipped).flatMap((number) => when(IF_EQUAL, number, [[RETURN, SKIP]])),
    ...numbersOf(WITH_CLONE_FLAGS).flatMap((number) => when(IF_EQUAL, number, unlessUserNamespace)),
    ...numbersOf(sharesPids ? [PRLIMIT64] : []).flatMap((number) => when(IF_EQUAL, number, ifOwnProcess)),
    [RETURN, ALLOW],
  ];
}

/** The error is that of Landlock for a TCP port. */
function offlineRulesOf(abi: 0 | 1 | 2 | 3): Instruction[] {
  const socketcall = SOCKETCALL[abi];
  return [
    ...socketcall === null ? [] : when(IF_EQUAL, socketcall, [[RETURN, EACCES]]),
    ...when(IF_EQUAL, SOCKET[abi]!, [
      [LOAD, FIRST_ARGUMENT_AT],
      ...OFFLINE_FAMILIES.flatMap((family) => when(IF_EQUAL, family, [[RETURN, ALLOW]])),
      [RETURN, EACCES],
    ]),
  ];
}

/** The kernel refuses a thread in a new user namespace, so these rules may come before the one about that. */
function lentRulesOf(abi: 0 | 1 | 2 | 3): Instruction[] {
  const allowedIf = (condition: number, operands: readonly number[]): Instruction[] => [
    [LOAD, FIRST_ARGUMENT_AT],
    ...operands.flatMap((operand) => when(condition, operand, [[RETURN, ALLOW]])),
    [RETURN, EPERM],
  ];
  const refused = Object.values(REFUSED_IF_LENT).flatMap((numbers) => numbers[abi] ?? []);
  return [
    ...refused.flatMap((number) => when(IF_EQUAL, number, [[RETURN, EPERM]])),
    ...when(IF_EQUAL, CLONE[abi]!, allowedIf(IF_ANY_BIT, [CLONE_THREAD])),
    ...when(IF_EQUAL, SOCKET[abi]!, allowedIf(IF_EQUAL, LENT_FAMILIES)),
  ];
}
