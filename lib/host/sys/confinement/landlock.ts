import { fstatSync, openSync } from "node:fs";
import { CellError, errorCode } from "../../../base/mod.ts";
import { errnoOf, systemError } from "../ffi/errno.ts";
import { systemCall } from "../ffi/system_call.ts";
import { ownedFile } from "../files/owned_file.ts";

/**
 * A level of access to a file, or to a folder with everything below it. "write" includes "read", and "read" includes
 * "list", which shows only names. "unlisted" is "write" without "list".
 */
export type LandlockAccess = "list" | "read" | "write" | "unlisted";

/** Everything that a restricted thread may still do with files and TCP. */
export interface LandlockRules {
  /** The accessible paths. A path that does not exist, or that this user cannot reach, grants nothing. */
  readonly grants: readonly { readonly path: string; readonly access: LandlockAccess }[];
  /** False refuses to bind and connect TCP sockets, from ABI 4 on. */
  readonly allowsTcp: boolean;
  /** Whether signals and abstract sockets reach processes outside of the restriction. @default false */
  readonly reachesOutside?: boolean | undefined;
}

// The constants of linux/landlock.h.
const EXECUTE = 1 << 0;
const WRITE_FILE = 1 << 1;
const READ_FILE = 1 << 2;
const READ_DIR = 1 << 3;
const MAKE_DEVICES = 1 << 6 | 1 << 11;
const ALL_OF_ABI_1 = (1 << 13) - 1;
const REFER = 1 << 13;
const TRUNCATE = 1 << 14;
const IOCTL_DEV = 1 << 15;
const BIND_AND_CONNECT_TCP = 1 | 2;
const SCOPE_ABSTRACT_SOCKETS = 1;
const SCOPE_SIGNALS = 2;
const CREATE_RULESET_VERSION = 1;
const RESTRICT_ALL_THREADS = 1 << 3;
const RULE_PATH_BENEATH = 1;
const O_PATH = 0o10000000;

/** The Landlock rights that apply to a single file. The kernel refuses a file rule with any other right. */
const FILE_RIGHTS = EXECUTE | WRITE_FILE | READ_FILE | TRUNCATE | IOCTL_DEV;
const RIGHTS: { readonly [access in LandlockAccess]: number } = {
  list: READ_DIR,
  read: READ_DIR | READ_FILE | EXECUTE,
  write: ~MAKE_DEVICES,
  unlisted: ~(MAKE_DEVICES | READ_DIR),
};
const UNREACHABLE: ReadonlySet<string | undefined> = new Set(["ENOENT", "ENOTDIR", "EACCES", "ELOOP", "ENOTCONN"]);

/** From this version on (Linux 7.0) a restriction holds for all threads of the process, not only for the calling one. */
export const LANDLOCK_ALL_THREADS_ABI = 8;

/** The version of Landlock in this kernel; 0 if it is not built in, not enabled, or refused by a container. */
export function landlockAbi(): number {
  const answer = askForAbi();
  return typeof answer === "number" ? answer : 0;
}

/** Whether the kernel is built with Landlock, and was booted without it. A kernel that is built without it answers ENOSYS. */
export function isLandlockSwitchedOff(): boolean {
  return ["EOPNOTSUPP", "ENOTSUP"].includes(errnoOf(askForAbi()) ?? "");
}

function askForAbi(): number | CellError {
  if (process.platform !== "linux") return 0;
  try {
    return systemCall("asking for Landlock", "landlock_create_ruleset", 0, 0, CREATE_RULESET_VERSION);
  } catch (error) {
    if (error instanceof CellError) return error;
    throw error;
  }
}

/**
 * Restricts this thread and all that it executes or starts (landlock(7)), as far as this kernel can. From ABI 6 on, signals and
 * abstract sockets reach only processes under the same restriction. Call `dropPrivileges` first.
 */
export function restrictByLandlock({ grants, allowsTcp, reachesOutside }: LandlockRules): void {
  const abi = landlockAbi();
  const since = (version: number, bits: number): number => abi >= version ? bits : 0;
  const handled = ALL_OF_ABI_1 | since(2, REFER) | since(3, TRUNCATE) | since(5, IOCTL_DEV);
  const network = allowsTcp ? 0 : since(4, BIND_AND_CONNECT_TCP);
  restrict(handled, network, reachesOutside ? 0 : since(6, SCOPE_ABSTRACT_SOCKETS | SCOPE_SIGNALS), grants);
}

/** Keeps this thread, and all that it executes or starts, from signalling or tracing any other process. Needs ABI 6. */
export function restrictSignals(): void {
  restrict(0, 0, SCOPE_SIGNALS, []);
}

/**
 * Calls `restrictSignals` if the kernel applies it to all threads, which saves starting a launcher. Otherwise does
 * nothing.
 */
export function scopeOwnSignals(): void {
  if (landlockAbi() >= LANDLOCK_ALL_THREADS_ABI) restrictSignals();
}

function restrict(handled: number, network: number, scopes: number, grants: LandlockRules["grants"]): void {
  // struct landlock_ruleset_attr { u64 handled_access_fs, handled_access_net, scoped; }; an older kernel accepts trailing zeros.
  const attributes = BigUint64Array.from([handled, network, scopes], BigInt);
  using ruleset = ownedFile(
    systemCall("making Landlock rules", "landlock_create_ruleset", attributes, attributes.byteLength),
  );
  for (const { path, access } of grants) addRule(ruleset.fd, path, RIGHTS[access] & handled);
  const flags = landlockAbi() >= LANDLOCK_ALL_THREADS_ABI ? RESTRICT_ALL_THREADS : 0;
  systemCall("applying Landlock rules", "landlock_restrict_self", ruleset.fd, flags);
}

function addRule(ruleset: number, path: string, rights: number): void {
  const attempted = `allowing ${path} under Landlock`;
  let fd: number;
  try {
    fd = openSync(path, O_PATH);
  } catch (error) {
    if (UNREACHABLE.has(errorCode(error))) return;
    throw systemError(attempted, errorCode(error) ?? String(error));
  }
  using _ = ownedFile(fd);
  const allowed = fstatSync(fd).isDirectory() ? rights : rights & FILE_RIGHTS;
  // struct landlock_path_beneath_attr { u64 allowed_access; s32 parent_fd; }
  const rule = Int32Array.of(allowed, 0, fd);
  if (allowed !== 0) systemCall(attempted, "landlock_add_rule", ruleset, RULE_PATH_BENEATH, rule);
}
