/** The main thread's part: it keeps away from the silent disks, and tells the watchdog which disks are in use. */
import { once } from "node:events";
import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { answerWithin, DAY, SECOND, toCellError } from "../../base/mod.ts";
import {
  dataFolderNames,
  home,
  type HungDisk,
  hungDiskAt,
  hungDisks,
  setHungDisk,
  unwatchFolder,
  watchedFolders,
  watchedFoldersChanged,
  watchFolder,
} from "../../host/home/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { type DiskRecord, readDiskRecord, writeDiskRecord } from "./disk_record.ts";
import { untilAnswered } from "./probe.ts";
import { startSuccessor, type Successor } from "./successor.ts";
import { BEAT_MS, HUNG_MS } from "./timing.ts";
import type { WatchdogJob } from "./watchdog_thread.ts";

/** The time for a disk that hung before this agent started, and may have come back since. */
const DOUBT_MS_MIN = 1 * SECOND;
/** How soon a new link in `data/` is watched. Each later agent would freeze on a hung folder that the record lacks. */
const SEARCH_MS = 10 * SECOND;
/** How long a disk counts as slow after a stall. */
const SLOW_MS = 1 * DAY;

/** What the watch needs of the agent's options. */
export interface DiskWatchOptions {
  /** Starts the next agent. */
  readonly command: readonly string[];
  /** See `AgentOptions.isDetached`. */
  readonly isDetached?: boolean;
  log(line: string): void;
}

/** Watches the disks for as long as this process runs. Call it before anything touches `data/` or `copies/`. */
export function watchDisks(options: DiskWatchOptions): Promise<void> {
  return new DiskWatch(options).begin();
}

/** Returns a finding for each folder whose disk counts as hung, except those within another such folder. */
export function hungDiskFindings(): KnownFinding[] {
  return [...hungDisks()].filter(([folder, { doubt }]) => !doubt && !hungDiskAt(dirname(folder)))
    .map(([folder, { mountPoint }]) => ({
      code: "disk-hung",
      ...dirname(dirname(folder)) === home() && { service: basename(folder) },
      subject: folder,
      text: `${folder} does not answer, so this node does not use it. Repair or unmount ${mountPoint}`,
    }));
}

function watchDataFolders(): void {
  for (const root of ["data", "copies"]) watchFolder(join(home(), root));
  for (const name of dataFolderNames()) watchFolder(join(home(), "data", name));
}

class DiskWatch {
  readonly #slowUntilMs = new Map<string, number>();
  readonly #stalledMs = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  #watchdog: Promise<{ thread: Worker; successor: Successor }> | undefined;

  constructor(private readonly options: DiskWatchOptions) {}

  async begin(): Promise<void> {
    const { folders, silentMs, slowUntilMs } = readDiskRecord();
    // Two sleeping drives would otherwise replace the agent in turn.
    for (const [mountPoint, untilMs] of Object.entries(slowUntilMs)) {
      this.#countAsSlow(mountPoint, untilMs - Date.now());
    }
    for (const [folder, mountPoint] of folders) watchedFolders.set(folder, mountPoint);
    for (const [mountPoint, ms] of Object.entries(silentMs)) void this.#avoid(mountPoint, ms);
    await this.#publish();
    // From here on the watchdog covers the disks of the previous agent.
    const seen = watchedFoldersChanged.count;
    for (const [folder] of folders) if (!hungDiskAt(folder) && !existsSync(folder)) unwatchFolder(folder);
    watchDataFolders();
    void this.#followFolders(seen);
  }

  async #followFolders(seen: number): Promise<void> {
    for (;;) {
      await watchedFoldersChanged.after(seen);
      seen = watchedFoldersChanged.count;
      await this.#publish();
    }
  }

  /** Keeps the agent away from a disk that has been silent for `silentMs`, until the disk answers. */
  async #avoid(mountPoint: string, silentMs: number): Promise<void> {
    const folders = [...watchedFolders].filter(([, disk]) => disk === mountPoint).map(([folder]) => folder);
    const answered = untilAnswered(folders.at(-1) ?? mountPoint).then(() => {
      for (const folder of folders) setHungDisk(folder, undefined);
      return true;
    });
    const doubt = answerWithin(answered, Math.max(DOUBT_MS_MIN, HUNG_MS - silentMs)).finally(() =>
      disk.doubt = undefined
    );
    const disk: HungDisk = { mountPoint, answered, doubt };
    for (const folder of folders) setHungDisk(folder, disk);
    this.options.log(`warn: ${mountPoint} did not answer the previous agent, so its services wait`);
    if (!await doubt) {
      this.options.log(`error: ${mountPoint} hangs, so this node does not use it`);
      await Promise.all([this.#publish(), answered]);
    } else if (silentMs < HUNG_MS) this.#countAsSlow(mountPoint, SLOW_MS);
    this.options.log(`${mountPoint} answers again`);
    await this.#publish();
  }

  #countAsSlow(mountPoint: string, forMs: number): void {
    if (forMs <= 0 || forMs > SLOW_MS) return;
    this.#slowUntilMs.set(mountPoint, Date.now() + forMs);
    setTimeout(() => (this.#slowUntilMs.delete(mountPoint), this.#publish()), forMs).unref();
  }

  /** Tells the watchdog and the next agent about the disks. */
  async #publish(): Promise<void> {
    if (watchedFolders.size === 0 && this.#watchdog === undefined) return;
    try {
      const { thread, successor } = await (this.#watchdog ??= this.#startWatchdog());
      const silent = hungDisks().values().map(({ mountPoint, doubt }) => [mountPoint, doubt ? 0 : HUNG_MS]);
      const record: DiskRecord = {
        folders: [...watchedFolders],
        silentMs: Object.fromEntries(silent),
        slowUntilMs: Object.fromEntries(this.#slowUntilMs),
      };
      writeDiskRecord(record);
      // A container ends with an agent that runs in its foreground, which a mere stall is not worth.
      const isWaitedFor = !this.options.isDetached && !process.env["NOTIFY_SOCKET"];
      const slow = [...isWaitedFor ? watchedFolders.values() : this.#slowUntilMs.keys()];
      const job: WatchdogJob = { ...record, slow, successor, stalledMs: this.#stalledMs };
      thread.postMessage(job);
      await once(thread, "message");
    } catch (error) {
      this.options.log(`warn: watching the disks: ${toCellError(error).message}`);
    }
  }

  async #startWatchdog(): Promise<{ thread: Worker; successor: Successor }> {
    const { url } = await import("./watchdog_thread.ts");
    setInterval(() => Atomics.store(this.#stalledMs, 0, 0), BEAT_MS).unref();
    setInterval(watchDataFolders, SEARCH_MS).unref();
    const thread = new Worker(url, { ref: false, smol: true } as WorkerOptions);
    return { thread, successor: startSuccessor(this.options.command) };
  }
}
