/** A file that changes during this many consecutive builds counts as build output, even if the user also edits it. */
const REPEATS_MAX = 3;

/**
 * Distinguishes files that the user saves during `[cell] build` from the build's own output, which must not trigger a
 * rebuild. The file system does not report the writer, so the build runs once more: a file that changes again is
 * output.
 */
export class BuildOutputs {
  readonly #edited = new Set<string>();
  #outputs = new Set<string>();
  #repeats = 0;

  /** Records files that changed while no build was running. */
  onEdited(files: readonly string[]): void {
    for (const file of files) this.#edited.add(file);
  }

  /** Records the files that changed during a build, and returns whether the build must run again. */
  needsRepeat(files: readonly string[]): boolean {
    if (this.#repeats >= REPEATS_MAX) { for (const file of files) this.#edited.delete(file); }
    if (this.#repeats > 0) this.#outputs = new Set(files);
    const mayBeSave = files.some((file) => this.#edited.has(file) || !this.#outputs.has(file));
    this.#repeats = mayBeSave ? this.#repeats + 1 : 0;
    return mayBeSave;
  }
}
