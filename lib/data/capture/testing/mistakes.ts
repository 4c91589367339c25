/** Mistakes that would corrupt the copies of a program with `open_files`. Tests build them in, to show that they notice. */
import { IN, Inotify } from "../../../host/sys/file_events/mod.ts";
import { FolderReader } from "../folder_reader.ts";
import { MarkedImage } from "../marked_image.ts";
import { WriteLogs } from "../write_logs.ts";

/** The file that counts as the synced one for "only the synced file". */
export const SYNCED_FILE = "log";

const MISTAKES = {
  "a skipped sync"(undo): void {
    let batches = 0;
    replace(undo, FolderReader.prototype, "read", (read) =>
      async function* (this: FolderReader) {
        if (batches++ % 2 === 0) yield* read.call(this);
      });
  },
  "a skipped rename"(undo): void {
    replace(undo, Inotify.prototype, "drain", (drain) =>
      function (this: Inotify, onEvent) {
        drain.call(
          this,
          (watch, mask, ...rest) => mask & (IN.MOVED_FROM | IN.MOVED_TO) || onEvent(watch, mask, ...rest),
        );
      });
  },
  "a mark cleared before its write"(undo): void {
    replace(undo, WriteLogs.prototype, "runningOn", (runningOn) =>
      function (this: WriteLogs, inode) {
        return runningOn.call(this, inode).map((call) => ({ ...call, end: call.start }));
      });
    replace(undo, MarkedImage.prototype, "mark", (mark) =>
      function (this: MarkedImage, record) {
        return record.kind === "began" && mark.call(this, record);
      });
  },
  "only the synced file"(undo): void {
    replace(undo, FolderReader.prototype, "onChange", (onChange) =>
      function (this: FolderReader, path) {
        if (path === SYNCED_FILE || !this.table.entries.has(path)) onChange.call(this, path);
      });
  },
} satisfies Record<string, (undo: DisposableStack) => void>;

/** The name of a mistake. */
export type Mistake = keyof typeof MISTAKES;

/** Builds a mistake into all captures of this process, until the result is disposed of. */
export function buildIn(mistake: Mistake): Disposable {
  const undo = new DisposableStack();
  MISTAKES[mistake](undo);
  return undo;
}

function replace<T, Name extends keyof T>(
  undo: DisposableStack,
  target: T,
  name: Name,
  wrap: (original: T[Name]) => T[Name],
): void {
  const original = target[name];
  target[name] = wrap(original);
  undo.defer(() => void (target[name] = original));
}
