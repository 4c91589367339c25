import { CellError, tolerating } from "../base/mod.ts";
import type { ProjectFolder, Todo } from "./proposal/mod.ts";

const COMMAND = "Cell does not run this command. If it is a migration, check that [cell] before_release has it.";
const VOLUME = "Cell does not mount this volume. List its path in [cell] volumes, or without an image in writable.";

/** The settings of Fly and Dokku without which a deploy succeeds, but skips a migration or loses files. */
const SETTINGS: readonly [file: string, line: RegExp, text: string][] = [
  ["fly.toml", /^\s*release_command\s*=/, COMMAND],
  ["fly.toml", /^\s*\[\[?mounts\]/, VOLUME],
  ["app.json", /"(?:pre|post)deploy"\s*:/, COMMAND],
];

/** Names the release commands and volumes in the files of other platforms, which no kind of project reads. */
export function otherPlatformTodos(project: ProjectFolder): Todo[] {
  return SETTINGS.flatMap(([file, pattern, text]) =>
    (tolerating(CellError, () => project.text(file)) ?? "").split("\n").flatMap((line, index) =>
      pattern.test(line) ? [{ text, at: `${file}:${index + 1}`, isEssential: false }] : []
    )
  );
}
