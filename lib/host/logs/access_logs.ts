import { statSync } from "node:fs";
import { HOUR, KIB, MS, succeeds } from "../../base/mod.ts";
import { type AccessEntry, formatAccess } from "./access_line.ts";
import { KEPT_MS } from "./archive_share.ts";
import { LogFile } from "./log_file.ts";
import { endLine, linePrefix } from "./log_line.ts";
import { accessLoggedServices, accessLogName, logPaths, removeLog } from "./log_paths.ts";

/** Lines are written after this time, or when they reach this length. */
const BATCH_MS = 100 * MS;
const BATCH_LENGTH_MAX = 64 * KIB;

interface Batch {
  readonly file: LogFile;
  text: string;
  lines: number;
}

/** Writes the access logs of a gateway. Each service has its own two files, with the bounds of every log. */
export class AccessLogs {
  /** The open files and unwritten lines by service. Idle services have no entry, to save file descriptors. */
  readonly #batches = new Map<string, Batch>();
  #timer: Timer | undefined;

  /** After `stopping` has aborted, each line is written at once. */
  constructor(exists: (service: string) => boolean, private readonly stopping: AbortSignal) {
    const sweeping = setInterval(() => succeeds(() => removeOrphans(exists)), HOUR).unref();
    stopping.addEventListener("abort", () => (clearInterval(sweeping), this.#batches.forEach(write)));
  }

  /** `request` is the id of the request. */
  add(service: string, entry: AccessEntry, request?: string): void {
    let batch = this.#batches.get(service);
    if (!batch) this.#batches.set(service, batch = { file: new LogFile(accessLogName(service)), text: "", lines: 0 });
    batch.text += linePrefix(Date.now(), "stdout") + endLine(formatAccess(entry), request);
    batch.lines++;
    if (batch.text.length >= BATCH_LENGTH_MAX || this.stopping.aborted) write(batch);
    this.#timer ??= setInterval(() => this.#flush(), BATCH_MS).unref();
  }

  #flush(): void {
    for (const [service, batch] of this.#batches) {
      if (batch.lines > 0) write(batch);
      else {
        batch.file.close();
        this.#batches.delete(service);
      }
    }
    if (this.#batches.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}

function write(batch: Batch): void {
  // Check the file first, because the agent may have removed it.
  batch.file.checkSize();
  batch.file.writeLines(batch.text, batch.lines);
  batch.text = "";
  batch.lines = 0;
}

/** An unknown service may only be on an unreachable node, so its log stays as long as an archive does. */
function removeOrphans(exists: (service: string) => boolean): void {
  for (const name of accessLoggedServices().filter((service) => !exists(service)).map(accessLogName)) {
    const found = statSync(logPaths(name).current, { throwIfNoEntry: false });
    if (found !== undefined && Date.now() - found.mtimeMs > KEPT_MS) removeLog(name);
  }
}
