import { readFileSync, realpathSync } from "node:fs";
import { CellError, orElse } from "../../base/mod.ts";

/** Throws FAILED_PRECONDITION if the file of the program `word` lies on a mount with `noexec`. The kernel would only say EACCES. */
export function assertMountExecutes(path: string, word: string): void {
  const mount = orElse(() => noexecMountOf(realpathSync(path), readFileSync("/proc/self/mounts", "utf8")), undefined);
  if (mount === undefined) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `the program ${word} cannot be started: the file system of ${mount} is mounted with noexec. ` +
      "Mount it with exec, or move it to another disk",
  );
}

/** The mount point of a real path, if it has the option `noexec`. `mounts` has the format of `/proc/self/mounts`. */
export function noexecMountOf(path: string, mounts: string): string | undefined {
  // The deepest mount counts, and the last of several at one place.
  const mount = mounts.split("\n").map((line) => {
    const [, escaped = "", , options = ""] = line.split(" ");
    const point = escaped.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)));
    return { point, options: options.split(",") };
  }).filter(({ point }) => point !== "" && `${path}/`.startsWith(point.replace(/\/?$/, "/")))
    .sort((one, other) => one.point.length - other.point.length).at(-1);
  return mount?.options.includes("noexec") ? mount.point : undefined;
}
