import { CellError, type Code, errorCode, orThrow } from "../../../base/mod.ts";
import { libc } from "./libc.ts";

/** Maps errno names to error codes. All others become INTERNAL. */
const CODES: { [name: string]: Code } = {
  EACCES: "PERMISSION_DENIED",
  EPERM: "PERMISSION_DENIED",
  EBADF: "INVALID_ARGUMENT",
  EINVAL: "INVALID_ARGUMENT",
  ENOTSOCK: "INVALID_ARGUMENT",
  ENOTCONN: "UNAVAILABLE",
  EFBIG: "RESOURCE_EXHAUSTED",
  ENFILE: "RESOURCE_EXHAUSTED",
  ENOSPC: "RESOURCE_EXHAUSTED",
  ENOLCK: "RESOURCE_EXHAUSTED",
  ENOMEM: "RESOURCE_EXHAUSTED",
  EMFILE: "RESOURCE_EXHAUSTED",
};

/** The platform's name of an error number: "EAGAIN", or "errno 999" for one without a name. */
export function errnoName(errno: number): string {
  const numbers: { [name: string]: number } = process.getBuiltinModule("node:os").constants.errno;
  return Object.keys(numbers).find((name) => numbers[name] === errno) ?? `errno ${errno}`;
}

/** Returns a `CellError` for the errno of the last failed system call. Its message begins with `attempted`. */
export function lastError(attempted: string, errno = libc().errno()): CellError {
  return systemError(attempted, errnoName(errno));
}

/** Returns a `CellError` for an errno name such as ENOENT. Its message begins with `attempted`. */
export function systemError(attempted: string, name: string): CellError {
  return new CellError(CODES[name] ?? "INTERNAL", `${attempted}: ${name}`, { data: { errno: name } });
}

/** Runs a runtime function that makes a system call, and converts its error with `systemError`. */
export function attempt<T>(attempted: string, systemCall: () => T): T {
  return orThrow(systemCall, (error) => systemError(attempted, errorCode(error) ?? String(error)));
}

/** Returns the errno name of an error from `systemError`. */
export function errnoOf(error: unknown): string | undefined {
  return error instanceof CellError ? (error.data as { errno?: string } | undefined)?.errno : undefined;
}
