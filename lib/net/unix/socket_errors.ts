import { CellError, type Code, errorCode, notStartedError } from "../../base/mod.ts";

/** Whether a process of `uid` may talk to one of `own`: the same user may, and root may. */
export function isTrusted(uid: number, own: number): boolean {
  return uid === own || uid === 0;
}

/** Runs a socket operation, and converts a system error to a `CellError` that names `verb` and `path`. */
export async function attempt<T>(verb: string, path: string, run: () => T | Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (error) {
    if (error instanceof CellError) throw error;
    const code = errorCode(error) ?? "no errno";
    const [cellCode, why] = MEANINGS[code] ?? ["INTERNAL", (error as Error).message];
    throw notStartedError(cellCode, `${verb} ${path}: ${why} (${code})`, { cause: error, data: { errno: code } });
  }
}

const MEANINGS: { [errno: string]: [Code, string] } = {
  ENOENT: ["NOT_FOUND", "there is no such socket"],
  ECONNREFUSED: ["UNAVAILABLE", "nobody accepts connections there: the process that did is gone, or does not keep up"],
  EAGAIN: ["UNAVAILABLE", "the process that listens there does not keep up"],
  ECONNRESET: ["UNAVAILABLE", "the process that listened is going away"],
  EACCES: ["PERMISSION_DENIED", "this user may not use it"],
  EPERM: ["PERMISSION_DENIED", "this user may not use it"],
  EADDRINUSE: ["ALREADY_EXISTS", "a file exists at that path"],
  EISDIR: ["ALREADY_EXISTS", "a folder exists at that path"],
  EMFILE: ["RESOURCE_EXHAUSTED", "this process has too many open files"],
  ENFILE: ["RESOURCE_EXHAUSTED", "this machine has too many open files"],
};

/** The error for a connection with a process of another user. */
export function refused(attempted: string, why: string): CellError {
  return notStartedError("PERMISSION_DENIED", `${attempted}: ${why}`);
}
