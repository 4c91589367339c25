// @ts-ignore: Node's declarations need not be installed.
import * as nodeFs from "node:fs";
// @ts-ignore: as above.
import * as nodeNet from "node:net";
// @ts-ignore: as above.
import * as nodeOs from "node:os";
// @ts-ignore: as above.
import * as nodePath from "node:path";

/** Where a client finds its service. */
export interface ClientOptions {
  /** The name that the service runs under. @default the one that the client was generated from */
  service?: string | undefined;
  /** @default $CELL_HOME, else ~/.cell */
  home?: string | undefined;
  /** The deadline of every call. @default what the method's options say, else 30_000; none for calls with streams */
  timeoutMs?: number | undefined;
}

/** How one call differs from the client's options. */
export interface CallOptions {
  /** For finding the service, all attempts, and the whole of a stream. */
  timeoutMs?: number | undefined;
  /** Cancels the call, which then fails with CANCELLED. */
  signal?: AbortSignal | undefined;
}

/** What went wrong, with the meanings that gRPC gives these words. */
export type CellErrorCode =
  | "CANCELLED"
  | "UNKNOWN"
  | "INVALID_ARGUMENT"
  | "DEADLINE_EXCEEDED"
  | "NOT_FOUND"
  | "ALREADY_EXISTS"
  | "PERMISSION_DENIED"
  | "RESOURCE_EXHAUSTED"
  | "FAILED_PRECONDITION"
  | "ABORTED"
  | "OUT_OF_RANGE"
  | "UNIMPLEMENTED"
  | "INTERNAL"
  | "UNAVAILABLE"
  | "DATA_LOSS"
  | "UNAUTHENTICATED";

/** The error of every call that fails. */
export interface CellError extends Error {
  readonly code: CellErrorCode;
  /** Whether the same call may succeed when it is made again. */
  readonly retryable: boolean;
  /** What the service wants the caller to know. `started: false` in it says that the call was not executed. */
  readonly data: unknown;
}

/** A service, called by the names of its methods. */
interface CellRemote {
  connect(): Promise<void>;
  call<Result>(method: string, args: unknown[], options?: CallOptions): Promise<Result>;
  stream<Item>(method: string, args: unknown[], options?: CallOptions): AsyncGenerator<Item, void, void>;
  close(): Promise<void>;
}

/** What the code at the end of this file exports. */
interface CellRuntime {
  CellError: typeof CellError;
  open(schema: string, options: ClientOptions): CellRemote;
}

const runtime: CellRuntime = loadRuntime(runtimeCode());

/** The class of these errors, for `instanceof`. */
export const CellError: new (
  code: CellErrorCode,
  message: string,
  options?: { retryable?: boolean; data?: unknown },
) => CellError = runtime.CellError;

/** Clients with the same runtime share it, so that one `CellError` is the class of all their errors. */
function loadRuntime(code: string): CellRuntime {
  const shared = globalThis as unknown as Record<symbol, Map<string, CellRuntime> | undefined>;
  const loaded = shared[Symbol.for("cell.runtimes")] ??= new Map<string, CellRuntime>();
  const known = loaded.get(code);
  if (known !== undefined) return known;
  const modules: Record<string, unknown> = {
    "node:fs": nodeFs,
    "node:net": nodeNet,
    "node:os": nodeOs,
    "node:path": nodePath,
  };
  const module = { exports: {} as CellRuntime };
  new Function("module", "require", code)(module, (name: string) => modules[name]);
  loaded.set(code, module.exports);
  return module.exports;
}

/** The client of the npm package "cell". It is text, so that your compiler and linter leave it alone. */
declare function runtimeCode(): string;
