import { statfsSync, type StatsFs, statSync } from "node:fs";
import { stat, statfs } from "node:fs/promises";
import { join } from "node:path";
import { answerWithin, counted, formatSize, GIB, HOUR, MINUTE, MS, orElse } from "../../base/mod.ts";
import { copiesFolder, dataFolderNames, home, hungDiskAt, hungDiskOf } from "../../host/home/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { GROWING_FOLDERS, hasFullDisk } from "./disk_findings.ts";
import { type Shortage, SupplyTrend } from "./supply_trend.ts";

/** With this much left, a disk warns only by its rate. */
const PLENTY = { bytes: 5 * GIB, inodes: 100_000 };
/** The wait for the disks of the services' folders. A slower reading goes on, and answers a later check. */
const READ_MS_MAX = 750 * MS;

interface DiskTrends {
  readonly bytes: SupplyTrend;
  readonly inodes: SupplyTrend;
}

interface Reading {
  readonly path: string;
  readonly device: number;
  readonly disk: StatsFs;
}

/** Warns of the home's disks before they are full. Each call takes a reading, and the history asks every minute. */
export class FillingDisks {
  /** By device. */
  #trends = new Map<number, DiskTrends>();
  #ofServices: readonly Reading[] = [];
  #reading: Promise<void> | undefined;

  /** `nowMs` is by the monotonic clock. */
  async findings(nowMs: number): Promise<KnownFinding[]> {
    if (this.#reading === undefined) {
      this.#reading = this.#readServiceDisks().finally(() => this.#reading = undefined);
      await answerWithin(this.#reading, READ_MS_MAX);
    }
    const before = this.#trends;
    this.#trends = new Map();
    return [...readHomeDisks(), ...this.#ofServices].flatMap(({ path, device, disk }) => {
      if (this.#trends.has(device)) return [];
      const trends = before.get(device) ??
        { bytes: new SupplyTrend(PLENTY.bytes), inodes: new SupplyTrend(PLENTY.inodes) };
      this.#trends.set(device, trends);
      const why = shortageText(path, disk, trends, nowMs);
      return why === undefined ? [] : [{ code: "disk-filling", subject: path, text: `the disk of ${path} ${why}` }];
    });
  }

  /**
   * A synchronous call on a lost NAS would freeze the agent, even for a stopped service. An asynchronous one occupies one
   * of the runtime's few threads, so only one runs at a time.
   */
  async #readServiceDisks(): Promise<void> {
    const data = join(home(), "data");
    const readings: Reading[] = [];
    for (const service of dataFolderNames().filter((service) => !hungDiskOf(service)).sort()) {
      const path = join(data, service);
      try {
        readings.push({ path, device: (await stat(path)).dev, disk: await statfs(path) });
      } catch {
        // A folder that is gone or unreadable has no disk to warn of.
      }
    }
    this.#ofServices = readings;
  }
}

/** Each of these folders may have a disk of its own. */
function readHomeDisks(): Reading[] {
  const paths = [...GROWING_FOLDERS.map((folder) => join(home(), folder)), copiesFolder()]
    .filter((path) => !hungDiskAt(path));
  return paths.flatMap((path) => orElse(() => [{ path, device: statSync(path).dev, disk: statfsSync(path) }], []));
}

function shortageText(path: string, disk: StatsFs, trends: DiskTrends, nowMs: number): string | undefined {
  const freeBytes = disk.bavail * disk.bsize;
  const bytes = disk.blocks * disk.bsize;
  // A file system that tells no size or counts no files reports zeros, which are never short.
  const ofBytes = trends.bytes.see(freeBytes, bytes, nowMs);
  const ofInodes = trends.inodes.see(disk.ffree, disk.files, nowMs);
  if (isReportedAsFull(path)) return undefined;
  if (ofBytes) return `${outlookOf(ofBytes)}: ${formatSize(freeBytes)} of ${formatSize(bytes)} are free`;
  return ofInodes && `${outlookOf(ofInodes)}: ${disk.ffree} of ${disk.files} inodes are free, and each file needs one`;
}

/** Whether `diskFindings` has the disk of this path already. */
function isReportedAsFull(path: string): boolean {
  return GROWING_FOLDERS.some((folder) => join(home(), folder) === path) && hasFullDisk(path);
}

function outlookOf({ emptyInMs }: Shortage): string {
  if (emptyInMs === undefined) return "has little room left";
  const time = emptyInMs < 2 * HOUR
    ? counted(Math.ceil(emptyInMs / MINUTE), "minute")
    : counted(Math.round(emptyInMs / HOUR), "hour");
  return `will be full in about ${time} at its present rate`;
}
