/** The folders and devices of the machine that an image may name. A node checks them again: see `resolveHostPaths`. */
import { posix } from "node:path";
import { hostMountOf } from "../../base/mod.ts";
import { deviceNameProblem, hostFolderNameProblem } from "../../host/sandbox/mod.ts";
import { listOf, parseValue, refined, text, type ValueType } from "../../host/toml/mod.ts";
import { INNER_PATH } from "../../service/http_settings/mod.ts";

const DEVICES_MAX = 8;

/** Returns the shortest spelling of a source in `mounts`, such as `./conf` or `{host:/mnt/photos/:rw}`. Throws RangeError. */
export function parseMountSource(source: unknown): string {
  const ofHost = hostMountOf(String(source));
  if (ofHost !== undefined) {
    return `{host:${checked(ofHost.path.trim(), hostFolderNameProblem)}${ofHost.isReadOnly ? ":ro" : ""}}`;
  }
  if (typeof source !== "string" || !source.startsWith("/")) return parseValue(INNER_PATH, source);
  throw new RangeError(
    `expected a path within the service's folder. For a folder of the machine, write "{host:${source}}"`,
  );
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
