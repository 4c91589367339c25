import { backoffMs, DAY, MINUTE, SECOND, setBounded, tolerating } from "../../base/mod.ts";
import { FileReplaced } from "./file_access.ts";
import type { Steps } from "./steps.ts";
import type { TrackedFile } from "./tracked_file.ts";
import type { TrackedFolder } from "./tracked_folder.ts";

/** The pause between two passes. It doubles from the first bound on, since a new capture has no images yet. */
const PAUSE_MS_MIN = SECOND;
const PAUSE_MS_MAX = 10 * MINUTE;
const REPORTED_MS = DAY;
const REPORTED_MAX = 100;
/** Looking at so many paths counts as comparing one block. */
const PATHS_PER_BLOCK = 1000;

/**
 * Compares intercepted files with their images, from which the copies are made. It finds the changes that have escaped
 * both the write logs and the count of file events, and has them copied.
 */
export class BackgroundCheck {
  /** The time of each file's last difference, by path. */
  readonly #found = new Map<string, number>();
  #pass: Steps | undefined;
  #dueAtMs = 0;
  #passes = 0;

  constructor(private readonly tracked: TrackedFolder) {}

  /** See `Capture.missedFiles`. */
  get missedFiles(): string[] {
    return [...this.#found].flatMap(([path, atMs]) => performance.now() - atMs < REPORTED_MS ? [path] : []);
  }

  /**
   * Compares up to `blocks` blocks, if a pass is running or due. It stops at the program's end, because a busy mapping
   * would keep a move's last batch going.
   */
  *advance(blocks: number): Steps {
    const { writeLogs, hasProgramEnded } = this.tracked;
    if (!writeLogs.isOn || hasProgramEnded || performance.now() < this.#dueAtMs) return;
    for (this.#pass ??= this.#compareAll(); blocks > 0; blocks--, yield) {
      if (!this.#pass.next().done) continue;
      this.#pass = undefined;
      this.#dueAtMs = performance.now() + backoffMs(++this.#passes, PAUSE_MS_MIN, PAUSE_MS_MAX);
      return;
    }
  }

  /** Makes a file's image, and then has the readers compare it with their copies. */
  *#readSkipped(file: TrackedFile): Steps {
    file.isSkipped = false;
    try {
      yield* file.current();
    } catch {
      // The readers hit the same error, and report it.
    }
    yield void this.tracked.announce(file.path);
  }

  /** Makes one pass, with a step for each block. */
  *#compareAll(): Steps {
    const { files, mapped, opened, log } = this.tracked;
    let count = 0;
    for (const path of files.views.keys()) {
      if (++count % PATHS_PER_BLOCK === 0) yield;
      const view = files.views.get(path);
      if (!view?.isSkipped && view?.markedImage === undefined) continue;
      const file = files.get(path);
      if (file === undefined) continue;
      const wasOpen = opened.has(file);
      if (file.isSkipped && !file.isReplaced) yield* this.#readSkipped(file);
      for (let index = 0; !file.isReplaced && index < (file.markedImage?.blockCount ?? 0); index++, yield) {
        if (file.isUpdating || mapped.files.has(file)) continue;
        if (!tolerating(FileReplaced, () => file.markedImage!.hasMissedChange(index))) continue;
        setBounded(this.#found, file.path, performance.now(), REPORTED_MAX);
        log(`warn: ${JSON.stringify(file.path)} differed from its copies, and is copied again`);
      }
      // The next pass is the only likely reader of such a file.
      if (!wasOpen && !file.isDatabase) file.closeIfIdle(Infinity);
    }
  }
}
