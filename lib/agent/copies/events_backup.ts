import { existsSync, mkdirSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { announceEvents } from "../../backup/cluster/mod.ts";
import { uncopiedAuthor } from "../../backup/cluster/place/mod.ts";
import { answerWithin, MINUTE, SECOND } from "../../base/mod.ts";
import { Job } from "../../data/backup/mod.ts";
import { openCapture } from "../../data/capture/mod.ts";
import { eventsFolder, NUCLEUS, uncopiedFolder } from "../../host/home/mod.ts";
import { defaultDataSettings } from "../../package/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { FolderProgress } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { DOWN_MS, NO_SECRETS, OwnedBackup } from "./backups.ts";
import type { DataOptions } from "./data_options.ts";

const DATABASE = "events.db";
/** The least interval between two snapshots. It leaves most of the backup's minute to a large copy and its upload. */
const SNAPSHOT_MS = 15 * SECOND;
/** A node without events stays in the backup's states for so long, so that it does not enter and leave with each event. */
const QUIET_MS = MINUTE;
/** How long a stopping agent waits for its last snapshot. */
const END_MS_MAX = 3 * SECOND;

interface Snapshot {
  /** See `stampOfEvents`. Undefined if the snapshot may lack a change that the stamp already shows. */
  readonly stamp: string | undefined;
  readonly hasEvents: boolean;
  readonly writtenAtMs: number;
  /** It has all changes from before this time. */
  currentAtMs: number;
}

/**
 * Keeps a snapshot of this node's events in a folder, and that folder in the cluster's backup. A capture cannot follow the
 * database itself: when it closed the file, the agent would lose SQLite's locks.
 */
export class EventsBackup {
  readonly #metaFolder = join(uncopiedFolder(), NUCLEUS);
  readonly #folder = join(this.#metaFolder, "snapshot");
  readonly #job = new Job(SNAPSHOT_MS, SNAPSHOT_MS, () => this.#takeSnapshot());
  #snapshot: Snapshot | undefined;
  /** The `currentAtMs` of the last snapshot that has reached the place. */
  #storedAtMs: number | undefined;
  #open: { readonly backup: OwnedBackup; close(): void } | undefined;
  #isEnding = false;

  constructor(private readonly options: DataOptions) {}

  /** Begins a snapshot if the events have changed. Returns the progress, unless the backup needs nothing of this node. */
  review(): FolderProgress[] {
    const { fleet, places } = this.options;
    const isNeeded = this.#isWanted && this.#follow();
    const isWriterWithEvents = places().isWriter && existsSync(join(eventsFolder(), DATABASE));
    if (!this.#isEnding) announceEvents(fleet(), isNeeded || isWriterWithEvents);
    if (!this.#isEnding && this.#open !== undefined && !places().isOn) this.#discard();
    if (!isNeeded) return [];
    const { completeAt = null, problem = null } = this.#open?.backup.status ?? {};
    const atMs = completeAt && this.#storedAtMs && Math.min(completeAt.getTime(), this.#storedAtMs);
    const lag = atMs && Date.now() - atMs > DOWN_MS ? `is ${Math.round((Date.now() - atMs) / SECOND)} s behind` : null;
    const failure = this.#job.error && `fails: ${this.#job.error.message}`;
    return [{ service: NUCLEUS, completeAt: atMs ? new Date(atMs) : null, problem: failure ?? problem ?? lag }];
  }

  findings(): KnownFinding[] {
    return this.review().filter(({ problem }) => problem !== null).map(({ completeAt, problem }) => {
      const isBehind = completeAt === null ? this.#job.error !== undefined : Date.now() - +completeAt > DOWN_MS;
      const code = isBehind || this.#open?.backup.status?.isDown ? "backup-down" : "backup-failing";
      return { code, subject: "events", text: `the backup of its events ${problem}` };
    });
  }

  /** Stores the last changes. Call it when the workers have ended. */
  async end(): Promise<void> {
    const hasChanged = this.#isWanted && stampOfEvents() !== this.#snapshot?.stamp;
    if (hasChanged) await answerWithin(this.#job.runNow(), END_MS_MAX);
    this.#isEnding = true;
    await this.#open?.backup.end();
    await this.#open?.backup.lastUpload;
  }

  /** Ends the capture at once. */
  close(): void {
    this.#isEnding = true;
    this.#open?.close();
    this.#open = undefined;
  }

  #discard(): void {
    this.#open?.close();
    this.#open = this.#snapshot = this.#storedAtMs = undefined;
    rmSync(this.#folder, { recursive: true, force: true });
  }

  get #isWanted(): boolean {
    return !this.#isEnding && existsSync(join(eventsFolder(), DATABASE)) &&
      this.options.places().ofEvents() !== undefined;
  }

  /** Returns false once the node has no events, and is quiet or drained. It may then be off without delaying the backup. */
  #follow(): boolean {
    outsideCalls(() => this.#open?.backup.followClusterPlace());
    const nowMs = Date.now();
    const snapshot = this.#snapshot;
    const isCurrent = stampOfEvents() === snapshot?.stamp;
    if (isCurrent) snapshot.currentAtMs = nowMs;
    const isStored = snapshot !== undefined && Number(this.#open?.backup.status?.completeAt) > snapshot.writtenAtMs;
    if (isStored) this.#storedAtMs = snapshot.currentAtMs;
    // A snapshot that is replaced during each upload would never arrive. After a jump of the clock, none seems to.
    const mayReplace = snapshot === undefined || isStored || nowMs < snapshot.writtenAtMs;
    if (!isCurrent && mayReplace) outsideCalls(() => this.#job.startIfDue());
    if (!isCurrent || snapshot.hasEvents) return true;
    return nowMs - snapshot.writtenAtMs < QUIET_MS && !this.options.fleet().view?.self.spec?.isDrained;
  }

  async #takeSnapshot(): Promise<void> {
    const { snapshotEvents } = await import("../../events/mod.ts");
    const draft = join(this.#metaFolder, "draft.db");
    mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
    const [currentAtMs, stamp] = [Date.now(), stampOfEvents()];
    const { hasEvents, mayLackCommit } = await snapshotEvents(join(eventsFolder(), DATABASE), draft);
    if (this.#isEnding) return;
    renameSync(draft, join(this.#folder, DATABASE));
    this.#open ??= this.#capture();
    this.#snapshot = { stamp: mayLackCommit ? undefined : stamp, hasEvents, writtenAtMs: Date.now(), currentAtMs };
  }

  #capture(): { backup: OwnedBackup; close(): void } {
    const { cluster, places, log } = this.options;
    const capture = openCapture(this.#folder, { exclude: () => [], onChange() {} });
    const ending = new AbortController();
    const source = {
      ...uncopiedAuthor(cluster.name),
      service: "events",
      folder: this.#folder,
      metaFolder: this.#metaFolder,
      capture,
      pace: { readMs: 0, behindMsMax: DOWN_MS },
      ended: ending.signal,
      settings: defaultDataSettings,
      mayPrune: () => true,
      clusterPlace: () => places().ofEvents(),
    };
    const backup = new OwnedBackup(source, () => ({}), NO_SECRETS, log);
    function close(): void {
      ending.abort();
      void backup.end().then(() => backup.lastUpload).then(() => capture[Symbol.dispose]());
    }
    return { backup, close };
  }
}

/** A text that changes with each write to the database. It opens no file. */
function stampOfEvents(): string {
  return [DATABASE, `${DATABASE}-wal`].map((name) => {
    const found = statSync(join(eventsFolder(), name), { throwIfNoEntry: false });
    return found?.size ? `${found.ino} ${found.size} ${found.mtimeMs}` : "";
  }).join();
}
