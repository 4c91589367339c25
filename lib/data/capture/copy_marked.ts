import { fstatSync } from "node:fs";
import { awaitRunningWrite } from "../../host/sys/file_events/mod.ts";
import { type FileEntry } from "../changes/mod.ts";
import type { ChangeQueue } from "./change_queue.ts";
import type { MarkedImage } from "./marked_image.ts";
import type { Steps } from "./steps.ts";
import type { TrackedFile } from "./tracked_file.ts";

/**
 * Queues the blocks in which a copy differs from a file that the program may be writing. If the result may be a mixture
 * of states, the file is announced again, so that the batch goes on. Throws like `TrackedFile.current`.
 */
export function* copyMarked(file: TrackedFile, image: MarkedImage, queue: ChangeQueue): Steps {
  const { path, context, writes } = file;
  const entry = (): FileEntry | undefined => {
    const found = queue.table.entries.get(path);
    return found?.kind === "file" ? found : undefined;
  };
  const resize = (): void => {
    const { size, blockBytes } = image;
    const { mode, mtimeMs } = fstatSync(file.fd());
    const change = { kind: "file", path, size, blockBytes, mode: mode & 0o777, modifiedMs: mtimeMs } as const;
    // A shortened block must lose its hash, so it is cut off first.
    if (size < (entry()?.size ?? 0) && size % blockBytes !== 0) {
      queue.push({ ...change, size: size - size % blockBytes });
    }
    queue.push(change);
  };
  const isEqual = (): boolean => entry()?.size === image.size && image.differences(entry()).length === 0;
  if (!isEqual()) resize();
  for (const index of image.differences(entry())) {
    // Another reader may have refreshed the image.
    if (entry()!.size !== image.size) resize();
    if (index >= image.blockCount) break;
    const zeros = image.zeroBlock(index);
    const bytes = zeros ?? image.readBlock(index);
    const write = { kind: "write", path, offset: index * image.blockBytes, bytes } as const;
    const theirs = entry()!.hashes[index]!;
    const changes = zeros ? [write] : context.writeLogs.patches.reduce(write, image.hashes[index]!, theirs);
    for (const change of changes) queue.push(change);
    yield;
  }
  // A read can see half of a running write. That write ends here, so the next read of its range differs.
  awaitRunningWrite(file.fd());
  if ((yield* file.current()) === image && isEqual()) return;
  if (file.writes === writes) file.onSilentChange();
  // Each read of a busy mapping may find other bytes, so the batch would never end.
  if (!file.hasBusyMapping) context.announce(path);
}
