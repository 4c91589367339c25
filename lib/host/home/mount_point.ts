import { existsSync, realpathSync, statSync } from "node:fs";
import { dirname } from "node:path";

/** The top folder of the file system that has `path`, or the nearest existing folder above it. */
export function mountPointOf(path: string): string {
  if (!existsSync(path)) return mountPointOf(dirname(path));
  let top = realpathSync(path);
  const { dev } = statSync(top);
  while (top !== dirname(top) && statSync(dirname(top)).dev === dev) top = dirname(top);
  return top;
}
