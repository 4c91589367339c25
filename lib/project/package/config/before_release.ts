import { releaseSettings, type WrittenSettings } from "./release_settings.ts";

/** `[cell] before_release` */
export interface BeforeRelease {
  /** With `{data}` as it was written. */
  readonly command: readonly string[];
  /** The first word, if Cell runs it itself. It is relative to the folder of `cell.toml`. */
  readonly script: string | undefined;
  readonly timeoutMs: number;
}

/** The `before_release` of a manifest or a configuration; undefined without one. */
export function beforeReleaseOf(written: { readonly settings?: WrittenSettings }): BeforeRelease | undefined {
  const { beforeRelease: command, beforeReleaseTimeoutMs: timeoutMs } = releaseSettings(written);
  return command && { command, script: scriptOf(command), timeoutMs };
}

/** A command's first word, if it is a relative path of a TypeScript or JavaScript file. */
export function scriptOf([word = ""]: readonly string[]): string | undefined {
  return /^[^/{].*\.(?:[cm]?[jt]s|[jt]sx)$/.test(word) ? word : undefined;
}
