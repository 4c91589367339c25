import { MIB, MS, SECOND } from "../../base/mod.ts";
import type { PackageManifest } from "../format/mod.ts";
import { type Values, valuesOrDefaults, type WrittenSettings } from "../../host/toml/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";
import { dataSettings } from "./data_settings.ts";
import { imageSettings } from "./image_settings.ts";

/** The defaults with `open_files`. After a failover, such a program first recovers as from a crash. */
const WITH_OPEN_FILES: WrittenSettings = { "cell.start_timeout": "10m" };
/** The defaults of an image with volumes. A kill during its first setup or an upgrade leaves them half written. */
const WITH_VOLUMES: WrittenSettings = { "cell.start_timeout": "5m" };

/** The speed at which a board reads and hashes a package on an SD card. */
const READ_BYTES_PER_SECOND = 10 * MIB;
/** The time in which a board opens a file of a package, and links it into the working directory. */
const FILE_MS = 2 * MS;

/** The settings that belong to a release. */
export type ReleaseSettings = Values<typeof CELL_KEYS.settings>;

/**
 * Parses the release settings of a manifest or configuration. Keys and values that only a later version knows are
 * ignored.
 */
export function releaseSettings(source: { readonly settings?: WrittenSettings }): ReleaseSettings {
  return valuesOrDefaults(CELL_KEYS.settings, {
    ...hasVolumes(source) && WITH_VOLUMES,
    ...dataSettings(source)?.openFiles && WITH_OPEN_FILES,
    ...source.settings,
  });
}

/** The time that a worker gets for checking and linking a large package, in addition to its timeouts. */
export function openingTimeMs({ largeBytes, files }: PackageManifest): number {
  if (largeBytes === undefined) return 0;
  return Math.ceil(largeBytes / READ_BYTES_PER_SECOND) * SECOND + Object.keys(files).length * FILE_MS;
}

function hasVolumes({ settings }: { readonly settings?: WrittenSettings }): boolean {
  return (imageSettings(settings)?.volumes.length ?? 0) > 0;
}

/** The command of `[cell] before_release`, which runs before a release starts. */
export interface BeforeRelease {
  /** The command and its arguments, with `{data}` not yet replaced. */
  readonly command: readonly string[];
  /** The command's first word if it is a script that Cell runs itself, relative to the folder of `cell.toml`. */
  readonly script: string | undefined;
  readonly timeoutMs: number;
}

/** The `before_release` of a manifest or a configuration; undefined without one. */
export function beforeReleaseOf(written: { readonly settings?: WrittenSettings }): BeforeRelease | undefined {
  const { beforeRelease: command, beforeReleaseTimeoutMs: timeoutMs } = releaseSettings(written);
  const hasImage = imageSettings(written.settings) !== undefined;
  return command && { command, script: hasImage ? undefined : scriptOf(command), timeoutMs };
}

/** A command that runs beside a release's instances, and whose files the package needs. */
export interface Hook extends Pick<BeforeRelease, "command" | "script"> {
  readonly key: "before_release" | "scrub";
}

/** The hooks of a manifest or a configuration, in the order in which a stage with production's data runs them. */
export function hooksOf(written: { readonly settings?: WrittenSettings }): Hook[] {
  const { beforeRelease, scrub } = releaseSettings(written);
  const hasImage = imageSettings(written.settings) !== undefined;
  return ([["before_release", beforeRelease], ["scrub", scrub]] as const).flatMap(([key, command]) =>
    command === undefined ? [] : [{ key, command, script: hasImage ? undefined : scriptOf(command) }]
  );
}

/** A command's first word, if it is a relative path of a TypeScript or JavaScript file. */
export function scriptOf([word = ""]: readonly string[]): string | undefined {
  return /^[^/{].*\.(?:[cm]?[jt]s|[jt]sx)$/.test(word) ? word : undefined;
}
