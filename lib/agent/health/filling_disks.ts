import { statfsSync, statSync } from "node:fs";
import { join } from "node:path";
import { counted, formatSize, GIB, HOUR, MINUTE, orElse } from "../../base/mod.ts";
import { copiesFolder, home, hungDisks } from "../../host/home/mod.ts";
import { namesIfReadable } from "../../host/sys/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { GROWING_FOLDERS, hasFullDisk } from "./disk_findings.ts";
import { type Shortage, SupplyTrend } from "./supply_trend.ts";

/** With this much left, a disk warns only by its rate. */
const PLENTY = { bytes: 5 * GIB, inodes: 100_000 };

interface DiskTrends {
  readonly bytes: SupplyTrend;
  readonly inodes: SupplyTrend;
}

/** Warns of the home's disks before they are full. Each call takes a reading, and the history asks every minute. */
export class FillingDisks {
  /** By device. */
  #trends = new Map<number, DiskTrends>();

  /** `nowMs` is by the monotonic clock. */
  findings(nowMs: number): KnownFinding[] {
    const before = this.#trends;
    this.#trends = new Map();
    return growingPaths().flatMap((path) => {
      const device = orElse(() => statSync(path).dev, undefined);
      if (device === undefined || this.#trends.has(device)) return [];
      const trends = before.get(device) ??
        { bytes: new SupplyTrend(PLENTY.bytes), inodes: new SupplyTrend(PLENTY.inodes) };
      this.#trends.set(device, trends);
      const why = shortageText(path, trends, nowMs);
      return why === undefined ? [] : [{ code: "disk-filling", subject: path, text: `the disk of ${path} ${why}` }];
    });
  }
}

/** Each of these may have a disk of its own. */
function growingPaths(): string[] {
  const data = join(home(), "data");
  const ofServices = namesIfReadable(data).filter((service) => !hungDisks().has(service)).sort().map((service) =>
    join(data, service)
  );
  return [...GROWING_FOLDERS.map((folder) => join(home(), folder)), copiesFolder(), ...ofServices];
}

function shortageText(path: string, trends: DiskTrends, nowMs: number): string | undefined {
  const disk = orElse(() => statfsSync(path), undefined);
  if (disk === undefined) return undefined;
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
