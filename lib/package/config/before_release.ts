import { imageSettings } from "./image_settings.ts";
import { releaseSettings } from "./release_settings.ts";
import type { WrittenSettings } from "../../host/toml/mod.ts";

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

/** A command's first word, if it is a relative path of a TypeScript or JavaScript file. */
export function scriptOf([word = ""]: readonly string[]): string | undefined {
  return /^[^/{].*\.(?:[cm]?[jt]s|[jt]sx)$/.test(word) ? word : undefined;
}
