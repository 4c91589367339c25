import { CellError, type Code, errorCode, notStartedError } from "../../base/mod.ts";

/** The words of an error of the TLS stack without the numbers around them, such as "wrong version number". */
export function reasonOf(error: Error): string {
  const packed = /SSL routines:[^:]*:(\w+)/.exec(error.message)?.[1];
  return packed === undefined ? error.message : packed.toLowerCase().replaceAll("_", " ");
}

/**
 * Converts a system's network error to a `CellError`. The message has `attempted`, an explanation, and the errno name.
 */
export function networkError(attempted: string, error: unknown): CellError {
  if (error instanceof CellError) return error;
  const errno = errorCode(error) ?? "no errno";
  const [code, why] = MEANINGS[errno] ?? ["UNAVAILABLE", (error as Error).message];
  return notStartedError(code, `${attempted}: ${why} (${errno})`, { cause: error, data: { errno } });
}

const MEANINGS: { [errno: string]: [Code, string] } = {
  ECONNREFUSED: ["UNAVAILABLE", "nobody listens there"],
  ECONNRESET: [
    "UNAVAILABLE",
    "the connection was reset: it takes no more at the moment, or something in between forbids it",
  ],
  EHOSTUNREACH: ["UNAVAILABLE", "there is no route to that address"],
  ENETUNREACH: ["UNAVAILABLE", "there is no route to that network"],
  ETIMEDOUT: ["UNAVAILABLE", "nothing there answers"],
  EACCES: ["PERMISSION_DENIED", "this user may not use that port"],
  EPERM: ["PERMISSION_DENIED", "a firewall of this machine forbids it"],
  EADDRNOTAVAIL: ["INVALID_ARGUMENT", "this machine does not have that address"],
  EADDRINUSE: ["ALREADY_EXISTS", "another process listens there"],
  ENOTFOUND: ["UNAVAILABLE", "the host name does not resolve"],
  DNS_ENOTFOUND: ["UNAVAILABLE", "the host name does not resolve"],
  EAI_AGAIN: ["UNAVAILABLE", "the host name does not resolve, because no name server answers"],
  EMFILE: ["RESOURCE_EXHAUSTED", "this process has too many open files"],
  ENFILE: ["RESOURCE_EXHAUSTED", "this machine has too many open files"],
};
