import { lstatSync, type Stats } from "node:fs";
import { MS, orElse, setBounded, succeeds } from "../../base/mod.ts";
import { KEYS_FOLDER, volumeFolder } from "../../host/home/mod.ts";
import { IN, type ProcessFiles, systemPath } from "../../host/sys/file_events/mod.ts";
import { OpenEvents } from "./open_events.ts";
import { databaseOf } from "./path_filter.ts";

/** The maximum lag of file timestamps behind the clock, which is one kernel tick. */
export const CLOCK_TICK_MS: number = 10 * MS;
/** With more candidates, a further open leads to a listing instead. */
const CANDIDATES_MAX = 256;
const DATABASES_MAX = 4096;
/** The approximate time in which a caller checks one candidate. */
const CHECK_MS = 0.003 * MS;

/**
 * "opened" and "finished" come from events: a finished file was closed or renamed, and is probably not open.
 * "mappable" and "absent" come from a listing. An absent file stays until the next one, because the event of an open
 * precedes its descriptor.
 */
type State = "opened" | "finished" | "mappable" | "absent";

/**
 * Knows the files that a program may have open for reading and writing. It can map, change and unmap such a file at any
 * moment, which shows only in the file's times. SQLite's databases are left out, since it never writes them that way.
 *
 * A *listing* of the program's descriptors is too slow for each answer, and an event does not tell how a file was opened.
 * So each opened file is a *candidate*, until checking the candidates has taken as long as a listing.
 */
export class MappableFiles implements Disposable {
  /** Called when a file is opened that may be a candidate. */
  onOpen: (() => void) | undefined;
  readonly #events = new OpenEvents((path, mask) => this.#onEvent(path, mask));
  readonly #states = new Map<string, State>();
  readonly #databases = new Map<string, true>();
  /** The time that may still be spent on doubtful candidates before the next listing. */
  #creditMs = 0;
  #hasUnwatchedFolder = false;
  #isJustListed = false;

  constructor(
    private readonly root: string,
    private readonly processes: ProcessFiles,
    private readonly ignores: (path: string) => boolean,
  ) {}

  /** Adds the folder `path`, which can be opened as `location`. */
  addFolder(path: string, location: string): void {
    // It has only databases, which have no `-shm` file to show that. Each answer would check all that are open.
    if (path === KEYS_FOLDER) return;
    if (!succeeds(() => this.#events.add(path, location))) this.#hasUnwatchedFolder = true;
    this.#creditMs = -Infinity;
  }

  /** Returns the paths of all mappable files, and of some others. */
  candidates(): string[] {
    OpenEvents.drain();
    this.#isJustListed = false;
    if (this.#creditMs < 0 || this.#hasUnwatchedFolder) this.#list();
    if (this.#states.size === 0) return [];
    for (const state of this.#states.values()) if (state !== "mappable") this.#creditMs -= CHECK_MS;
    return [...this.#states.keys()];
  }

  /** Makes the next call of `candidates` check the doubtful ones with a listing. */
  expire(): void {
    if (this.#states.values().some((state) => state !== "mappable")) this.#creditMs = -Infinity;
  }

  /** Whether opens are reported, and no candidate `matters`. */
  hasNone(matters: (path: string) => boolean): boolean {
    return !this.#hasUnwatchedFolder && this.#creditMs !== -Infinity && !this.#states.keys().some(matters);
  }

  /** Whether a candidate is open for reading and writing. It may cost a listing. */
  isMappable(path: string): boolean {
    if (this.#states.get(path) !== "mappable" && !this.#isJustListed) this.#list();
    return this.#states.get(path) === "mappable";
  }

  /**
   * Whether a candidate with this change time may have been written through a mapping after `sinceMs`. Before Linux 6.13,
   * a second change within a tick keeps the time of the first.
   */
  mayHaveChanged(path: string, changedMs: number, sinceMs: number): boolean {
    if (changedMs < sinceMs - CLOCK_TICK_MS || changedMs > Date.now() + CLOCK_TICK_MS) return false;
    const state = this.#states.get(path);
    return (state === "opened" || state === "mappable") && this.isMappable(path);
  }

  /** Returns a path's status; undefined if it is gone or unreadable. */
  stat(path: string): Stats | undefined {
    return orElse(() => lstatSync(systemPath(`${this.root}/${path}`), { throwIfNoEntry: false }), undefined);
  }

  [Symbol.dispose](): void {
    this.#events[Symbol.dispose]();
  }

  #onEvent(path: string, mask: number): void {
    if (this.onOpen !== undefined && (mask & IN.OVERFLOW || !this.ignores(path))) this.onOpen();
    const state = this.#states.get(path);
    if (mask & IN.OVERFLOW || (state === undefined && this.#states.size >= CANDIDATES_MAX)) this.#creditMs = -Infinity;
    else if (!(mask & IN.OPEN)) this.#note(path, "finished");
    else if (state === undefined || state === "absent") this.#note(path, "opened");
  }

  #note(path: string, state: State): void {
    const database = databaseOf(path);
    if (this.#databases.has(database ?? path) || this.ignores(path)) return;
    if (database !== undefined && !path.endsWith("-wal") && this.stat(database)?.isFile()) {
      setBounded(this.#databases, database, true, DATABASES_MAX);
      for (const name of [database, `${database}-wal`]) this.#states.delete(name);
    } else this.#states.set(path, state);
  }

  #list(): void {
    const beganAtMs = performance.now();
    for (const [path, state] of this.#states) {
      if (state === "absent") this.#states.delete(path);
      else this.#states.set(path, "absent");
    }
    for (const { file, path: seenPath, canMap } of this.processes.descriptors(() => true)) {
      for (const path of canMap && !seenPath.includes(`/${KEYS_FOLDER}/`) ? innerPathsOf(seenPath) : []) {
        const found = this.stat(path);
        if (found?.ino === file.ino && found.dev === file.dev) this.#note(path, "mappable");
      }
    }
    this.#creditMs = performance.now() - beganAtMs;
    this.#isJustListed = true;
  }
}

/** Returns the paths in a data folder that a process may see as `path`, in a sandbox, in an image, or in neither. */
function innerPathsOf(path: string): string[] {
  const names = path.split("/").slice(1);
  return [volumeFolder("") + path, ...names.map((_, index) => names.slice(index).join("/"))];
}
