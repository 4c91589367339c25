/** The folders and devices of the machine that an image may name. A node checks them again: see `HostPaths`. */
import { posix } from "node:path";
import { hostMountOf } from "../../base/mod.ts";
import { deviceNameProblem, hostFolderNameProblem } from "../../host/sandbox/mod.ts";
import { listOf, refined, text, type ValueType } from "../../host/toml/mod.ts";

const DEVICES_MAX = 8;

/** Returns the shortest spelling of a source such as `{host:/mnt/photos/:rw}`. Throws RangeError. */
export function parseHostMount(source: string): string {
  const { path, isReadOnly } = hostMountOf(source)!;
  return `{host:${checked(path.trim(), hostFolderNameProblem)}${isReadOnly ? ":ro" : ""}}`;
}

/** The value of `devices`. */
export const DEVICES: ValueType<string[]> = refined(
  listOf(text(`a list of at most ${DEVICES_MAX} devices such as ["/dev/dri", "/dev/ttyUSB0"]`), DEVICES_MAX),
  (paths) => [...new Set(paths.map((path) => checked(path, deviceNameProblem)))].sort(),
);

function checked(path: string, problemOf: (path: string) => string | undefined): string {
  const problem = problemOf(path);
  if (problem !== undefined) throw new RangeError(`${JSON.stringify(path)} ${problem}`);
  return posix.resolve(path);
}
