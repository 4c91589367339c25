import { statfsSync } from "node:fs";
import { CellError, formatSize, MIB } from "../../base/mod.ts";
import { storeFolder } from "./paths.ts";

/** An image leaves this much of its disk to the running services. */
const RESERVE_BYTES = 128 * MIB;
const RESERVE_FILES = 4096;

/** Throws RESOURCE_EXHAUSTED unless `bytes` more fit on the disk of `folder`, with a reserve. */
export function assertRoom(bytes: number, folder: string = storeFolder()): void {
  const { bavail, bsize, files, ffree } = statfsSync(folder);
  const refusal = (lack: string): CellError =>
    new CellError("RESOURCE_EXHAUSTED", `the disk of ${storeFolder()} has ${lack}. Make room and try again.`);
  if (bavail * bsize < bytes + RESERVE_BYTES) {
    throw refusal(`${formatSize(bavail * bsize)} free, and the image needs about ${formatSize(bytes + RESERVE_BYTES)}`);
  }
  if (files > 0 && ffree < RESERVE_FILES) throw refusal(`room for only ${ffree} more files`);
}
