import { type FSWatcher, watch } from "node:fs";
import { MS, orElse } from "../../../base/mod.ts";
import { joinPath } from "../../../host/sys/file_events/mod.ts";
import { inTurns } from "../../../package/mod.ts";
import { type DataRules, DataSearch } from "./data_search.ts";

/** The maximum number of watched folders per service, the topmost first. Only a whole search finds files in others. */
const WATCHED_MAX = 256;
/**
 * A whole search is slow if it takes longer than this, as with thousands of packed files. A look then starts the next
 * one only after `REST_FACTOR` times that duration, so the agent's load does not grow with the package.
 */
const SLOW_MS = 5 * MS;
const REST_FACTOR = 50;

/**
 * Knows one data file of a service, or that it has none. It notices the first file at once, so that other nodes learn
 * of the data even if this node fails a moment later. A long search goes on in the background.
 */
export class DataWatch {
  readonly #search: DataSearch;
  readonly #watchers = new Map<string, FSWatcher>();
  #isSearching = false;
  #done: Promise<void> = Promise.resolve();
  #restsUntilMs = 0;

  /** `file` is the last result: null for no data, undefined for none yet. Only a watch with `onChange` watches. */
  constructor(service: string, readonly rules: DataRules, public file?: string | null, private onChange?: () => void) {
    this.#search = new DataSearch(service, rules, (folder) => this.#watch(folder));
  }

  /** Whether a new watch would know as much, and as fast. */
  get isReplaceable(): boolean {
    return this.file === null && !this.#isSearching && this.#restsUntilMs === 0;
  }

  /** Brings `file` up to date, unless that takes more than a few milliseconds. */
  look(): void {
    this.#start(this.file !== null || performance.now() >= this.#restsUntilMs);
  }

  /** Brings `file` up to date with all that was written before this call. */
  async search(): Promise<void> {
    while (this.#isSearching) await this.#done;
    this.#start(true);
    await this.#done;
  }

  close(): void {
    this.onChange = undefined;
    this.#unwatch("");
  }

  #start(isWhole: boolean): void {
    if (this.#isSearching) return;
    this.#isSearching = true;
    this.#done = inTurns(this.#steps(isWhole));
  }

  *#steps(isWhole: boolean): Generator<undefined, void, void> {
    const startedAtMs = performance.now();
    const before = this.file;
    // The search ends at once if the known file is still there.
    if (before) this.#search.changed.add(before);
    this.file = yield* this.#search.steps(isWhole || before !== null ? [""] : []);
    this.#isSearching = false;
    const tookMs = performance.now() - startedAtMs;
    if (isWhole) this.#restsUntilMs = tookMs > SLOW_MS ? startedAtMs + REST_FACTOR * tookMs : 0;
    if (this.file !== null) this.#unwatch("");
    if (before === undefined || (before === null) !== (this.file === null)) this.onChange?.();
  }

  /** Watches a folder. If it is missing or the system has no watch left, the next search tries again. */
  #watch(folder: string): void {
    if (this.onChange === undefined || this.#watchers.has(folder) || this.#watchers.size >= WATCHED_MAX) return;
    const onEvent = (_: string, name: string | null): void => {
      const path = joinPath(folder, name ?? "");
      if (path !== "" && this.#search.ignores(path, false)) return;
      // A folder that is created anew needs a new watcher.
      this.#unwatch(path);
      this.#search.changed.add(path);
      this.#start(false);
    };
    const location = joinPath(this.#search.root, folder);
    const watcher = orElse(() => watch(location, { persistent: false }, onEvent), undefined);
    if (watcher !== undefined) this.#watchers.set(folder, watcher.on("error", () => this.#unwatch(folder)));
  }

  #unwatch(top: string): void {
    for (const [folder, watcher] of this.#watchers) {
      if (top !== "" && !`${folder}/`.startsWith(`${top}/`)) continue;
      watcher.close();
      this.#watchers.delete(folder);
    }
  }
}
