import type { BigIntStats } from "node:fs";

/** The part of a file's status that shows a change without an event. */
export type FileStamp = Pick<BigIntStats, "size" | "mtimeNs" | "ctimeNs">;

/** Returns a stamp, which takes less memory than the whole status. */
export function stampOf({ size, mtimeNs, ctimeNs }: BigIntStats): FileStamp {
  return { size, mtimeNs, ctimeNs };
}
