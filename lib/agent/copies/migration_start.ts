import { join } from "node:path";
import { succeeds } from "../../base/mod.ts";
import { jsonIfReadable, replaceFile } from "../../host/sys/mod.ts";

const FILE = "migration.json";
const VERSION = 1;

/**
 * Returns when a release's `before_release` first began on this node: now, unless an earlier run was interrupted or has
 * failed. The release is identified by the time of its creation.
 */
export function migrationStart(metaFolder: string, releaseCreatedAt: Date): Date {
  const path = join(metaFolder, FILE);
  const note = { version: VERSION, releaseMs: releaseCreatedAt.getTime(), startMs: Date.now() };
  const first = jsonIfReadable(path, (stored: typeof note) => stored);
  if (first?.version === VERSION && first.releaseMs === note.releaseMs) return new Date(first.startMs);
  // A full disk must not stop the release. A second run then gives its own time.
  succeeds(() => replaceFile(path, JSON.stringify(note)));
  return new Date(note.startMs);
}
