import type { Stats } from "node:fs";
import type { StampedContents, TrackedFile } from "./tracked_file.ts";

/** Keeps the block hashes of plain files across a rename, so that answers need not wait while they are hashed again. */
export class MovedContents {
  readonly #byInode = new Map<number, StampedContents & { readonly seenMs: number }>();

  get isEmpty(): boolean {
    return this.#byInode.size === 0;
  }

  /** Notes a file that has left its path. All its changes with a timestamp before `seenMs` have had their events. */
  add({ inode, plainContents }: TrackedFile, seenMs: number): void {
    if (inode !== undefined && plainContents !== undefined) this.#byInode.set(inode, { ...plainContents, seenMs });
  }

  /** Returns the hashes of a file that has got a path, unless its last change, at `changedMs`, may have been missed. */
  take(found: Stats, changedMs: number): StampedContents | undefined {
    const contents = this.#byInode.get(found.ino);
    this.#byInode.delete(found.ino);
    return contents?.size === found.size && changedMs < contents.seenMs ? contents : undefined;
  }

  clear(): void {
    if (!this.isEmpty) this.#byInode.clear();
  }
}
