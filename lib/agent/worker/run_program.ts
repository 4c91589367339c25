import { SECOND } from "../../base/mod.ts";
import { type Claim, dataDirectory } from "../../host/home/mod.ts";
import { type Package, programSettings, releaseSettings, serviceFiles } from "../../project/package/mod.ts";
import { handlersOf, importFile, type ServeOptions } from "../../service/mod.ts";
import { type ServedProgram, serveProgram } from "../../service/program/mod.ts";
import { isProxyMethod } from "../../service/proxy_protocol/mod.ts";
import type { WorkerChildren } from "./capture_children.ts";

/**
 * The worker gives up a start at most this long before the agent's timeout, because only the worker can report the
 * reason.
 */
const MARGIN_MS_MAX = 1 * SECOND;
/** Matches the messages with which programs report a refused write. */
const REFUSED_WRITE =
  /EROFS|[Rr]ead-only file system|readonly database|(?:EACCES|Permission denied).*\/packages\/[0-9a-f]{64}/;
const WRITE_ADVICE =
  "warn: packed files and their folders are read-only. Write new files by a relative path, or into a folder " +
  "with a .gitkeep. To change a packed file there, write another file and rename it";

/** The resources that a worker has set up before it starts its program. */
export interface PreparedWorker {
  readonly claim: Claim;
  readonly serving: ServeOptions;
  readonly children: WorkerChildren;
  /** The time of `performance.now` from which the agent counts `start_timeout`. */
  readonly startedAtMs: number;
  /** Aborts when the lease of an exactly-one service is nearly over. */
  readonly leaseEnding: AbortSignal;
  readonly note: (line: string) => void;
}

/** Serves a package that has `command`, `uses`, `[cell.http]` or `[cell.tcp]`. Throws like `serveProgram`. */
export async function runProgram(opened: Package, worker: PreparedWorker): Promise<ServedProgram> {
  const { manifest, schema } = opened;
  const { claim, serving, children, startedAtMs, note } = worker;
  const { folder, hasEntry } = serviceFiles(opened);
  const { startTimeoutMs } = releaseSettings(manifest);
  const hasMethods = !Object.keys(schema.methods).every(isProxyMethod);
  children.onLines = hasEntry ? undefined : (text) => {
    if (!REFUSED_WRITE.test(text)) return;
    children.onLines = undefined;
    note(WRITE_ADVICE);
  };
  return await serveProgram(schema, claim, note, serving, {
    settings: programSettings(manifest),
    entry: !hasEntry ? undefined : {
      load: () => importFile(opened.entry, { log: hasMethods ? note : () => {}, name: manifest.entry }),
      handlersOf: hasMethods ? (exports) => handlersOf(manifest.entry, exports, { ...manifest, schema }) : undefined,
    },
    filesFolder: folder,
    workingFolder: dataDirectory(claim.name),
    dataFolder: () => dataDirectory(claim.name),
    exclusiveFolder: manifest.isSingle && manifest.swap === "after" ? dataDirectory(claim.name) : undefined,
    lastChance: worker.leaseEnding,
    startTimeoutMs,
    readyByMs: startedAtMs + startTimeoutMs - Math.min(MARGIN_MS_MAX, startTimeoutMs / 10),
    watcher: () => children.watcher(),
    flushOutput: () => children.flush(),
  });
}
