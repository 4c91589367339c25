import { CellError, MS, nameList, SECOND, tolerating } from "../../base/mod.ts";
import { awaitRunningRename } from "../../host/sys/file_events/mod.ts";
import { type Change, type FileTable, isWithin, parentOf } from "../changes/mod.ts";
import { PagedSet } from "../paged/mod.ts";
import { EVENT_JOURNAL, isKeyPath } from "../watch/mod.ts";
import type { ChangeReader, ReaderOptions, UnprotectedFile } from "./capture_interface.ts";
import { ChangeQueue } from "./change_queue.ts";
import { FileReplaced } from "./file_access.ts";
import type { PathListener } from "./folder_context.ts";
import { LateRenames } from "./late_renames.ts";
import { PathCopier } from "./path_copier.ts";
import type { ProgramPause } from "./program_pause.ts";
import { PAUSE, type Steps, TimeSlice } from "./steps.ts";
import { TrackedFile } from "./tracked_file.ts";
import type { TrackedFolder } from "./tracked_folder.ts";
import { TreeCopier } from "./tree_copier.ts";

/**
 * The number of rounds that read all changed paths, in the hope of reaching a moment at which the copy equals the whole
 * folder.
 */
const FULL_ROUNDS = 3;
const ROUNDS_MAX = 1000;
/** An intercepted program is held after a round that was this short, or after this many rounds. */
const HOLD_AFTER = { roundMs: 50 * MS, rounds: 8 };
/** A batch fails if the folder still changes after both of these have passed in a hold. */
const HOLD_MAX = { ms: 5 * SECOND, rounds: 20 };
/** How long a batch waits for a pause in the writes to overwritten files. Both of these have to pass. */
const PAUSE_WAIT_MAX = { ms: 5 * SECOND, passes: 4 };
/** How long a batch waits for a moment at which several busy databases stand still. */
const SKEW_WAIT_MS = 100 * MS;

/** The reason shown to the user for a file that is overwritten faster than it can be read. */
export const NEVER_PAUSES =
  "the program overwrites it without a pause; a command or an image can set [cell.data] open_files = true";

const TOO_MUCH_FOR_PAUSE = "faster than a pause of a second can read it. " +
  "With [cell.data] copies = 1, Cell follows each write of a database server";

/**
 * Reads the changes that one copy of a folder lacks. It reads the changed paths in rounds, until nothing changes during
 * a round. If the program never pauses, one more round reads only the plain files, so that they are no older than the
 * database rows that refer to them. The last rounds follow files that were renamed meanwhile.
 *
 * Such a *pass* is repeated until no file that is overwritten in place has changed during it. The program's callers wait
 * for this batch, so its writes usually pause. No other file is then older than an overwritten one, as a database needs
 * it of its log.
 *
 * An intercepted program is made to pause instead, and its batch always ends with a round during which nothing has
 * changed. The copy then has every call that has returned. It may also have calls that are still running, but no other
 * call can depend on those. So the copy is a state that killing the program could have left. The same holds for a program
 * that a `ProgramPause` stops.
 */
export class FolderReader implements ChangeReader, PathListener {
  lacking: readonly UnprotectedFile[] = [];
  /** The reasons for the files that this batch leaves out, by path. Another reader may be able to copy them later. */
  readonly #omitted = new Map<string, string>();
  readonly #queue: ChangeQueue;
  readonly #copier: PathCopier;
  readonly #tree: TreeCopier;
  #changed = new PagedSet();
  /** The paths that the current round reads. */
  #round = new PagedSet();
  /** Set during `#narrowRound`, while `#round` still has paths that it will not read. */
  #isDue: ((path: string) => boolean) | undefined;
  /** The new names of the running round's paths that were renamed. */
  readonly #renamed = new Set<string>();
  /** The old names of the paths that were renamed during this batch. */
  readonly #sources = new Set<string>();
  /** The renames of the running round's paths, or of folders above them: the new name for each old one. */
  readonly #newNames = new Map<string, string>();
  /** Defined from the last full round of a batch on. */
  #late: LateRenames | undefined;
  /** The overwritten files that the running pass has read. */
  readonly #overwritten = new Set<string>();
  /** The databases that the running pass has read at different moments. */
  #skewed: readonly string[] | undefined;
  /** The `ProgramPause.count` of the pause in which this batch has last marked the mapped files. */
  #mappedInPause: number | undefined;
  #overflows = -1;
  /** The value of `#overflows` at the end of the last batch. */
  #completedOverflows = -1;
  #state: "idle" | "reading" | "closed" = "idle";

  constructor(
    private readonly tracked: TrackedFolder,
    readonly table: FileTable,
    private readonly options: ReaderOptions = {},
  ) {
    this.#queue = new ChangeQueue(table, tracked.folder);
    this.#copier = new PathCopier(tracked, this.#queue);
    this.#tree = new TreeCopier(tracked, this.#queue, this.#copier, (path) => this.#followedName(path));
    tracked.listeners.add(this);
  }

  async *read(onProgress?: () => void): AsyncGenerator<readonly Change[], void, void> {
    this.#expect("idle");
    this.#state = "reading";
    using queue = this.#queue;
    const slice = new TimeSlice();
    for (const step of this.#batch()) {
      for (let group, pause = step;; pause = undefined) {
        const turn = queue.isFull ? queue.spill() : slice.after(pause);
        if (turn !== undefined) {
          if (pause !== PAUSE) onProgress?.();
          await turn;
        }
        this.#expect("reading");
        if ((group = queue.take()) === undefined) break;
        yield group;
      }
    }
    this.#state = "idle";
    const { listeners, opened } = this.tracked;
    if (listeners.values().some((other) => other instanceof FolderReader && other.#state === "reading")) return;
    for (const file of opened) if (file instanceof TrackedFile && !file.isReplaced) file.gapControl?.onReadersDone();
  }

  onChange(path: string): void {
    if (this.#isLeftOut(path)) return;
    // Forget a path that is neither in the folder nor in the copy, so that the names of temporary files do not pile up
    // for a stalled reader.
    if (this.tracked.files.has(path) || this.table.entries.has(path) || this.#round.has(path)) this.#changed.add(path);
    else this.#changed.delete(path);
    const parent = parentOf(path);
    // Even a temporary file changes its folder's time. A database's logs do not count, since reading creates them too.
    if (!this.#isDatabase(path) && this.table.entries.has(parent)) this.#queue.changedFolders.add(parent);
  }

  onRename(from: string, to: string, isFolder: boolean): void {
    const isDue = this.#isDue ?? (() => true);
    const isInRound = this.#round.has(from) && isDue(from);
    if (this.table.entries.has(from) || isInRound) this.#sources.add(from);
    this.#late?.add(from, to, isFolder, this.table.entries.has(from));
    const prefix = `${from}/`;
    const hasPathsBelow = isFolder &&
      (this.#round.values(prefix).some(isDue) || this.#renamed.values().some((path) => path.startsWith(prefix)));
    if (hasPathsBelow || isInRound) this.#newNames.set(from, to);
    if (hasPathsBelow || isInRound || isWithin(this.#renamed, from)) this.#renamed.add(to);
  }

  currentTable(path: string): FileTable | undefined {
    const { overflows, watch } = this.tracked;
    const isDue = this.#changed.has(path) || this.#round.has(path) || this.#omitted.has(path);
    return !isDue && this.#completedOverflows === overflows && watch.unwatched.size === 0 ? this.table : undefined;
  }

  [Symbol.dispose](): void {
    this.#state = "closed";
    this.tracked.listeners.delete(this);
    this.#hold.release(this);
    this.#queue[Symbol.dispose]();
  }

  get #hold(): Pick<ProgramPause, "hold" | "release"> {
    return this.tracked.pause ?? this.tracked.writeLogs;
  }

  *#batch(): Steps {
    const { tracked } = this;
    this.#sources.clear();
    yield* tracked.catchUp();
    tracked.mapped.removeClosed();
    tracked.mapped.findPastWrites();
    if (tracked.silentChanges !== undefined && this.#overflows !== -1) yield* tracked.silentChanges.find(this.table);
    this.#omitted.clear();
    this.#omitUnprotected();
    const { finds } = tracked.vanishedLinks;
    yield* this.#readRounds();
    yield* tracked.vanishedLinks.findForBatch();
    if (tracked.vanishedLinks.finds > finds) yield* this.#readRounds();
    for (let attempts = 1; !(yield* this.#verifyOpenFiles()); attempts++) {
      if (attempts === ROUNDS_MAX) {
        throw new CellError(
          "UNAVAILABLE",
          `reading ${tracked.folder.path}: open files change faster than they can be read`,
        );
      }
      yield* this.#readRounds();
    }
    this.#late = undefined;
    yield* this.#tree.finish();
    this.#omitUnprotected();
    this.lacking = Array.from(this.#omitted, ([path, reason]) => ({ path: path.toWellFormed(), reason }));
    if (this.lacking.length > 0) tracked.incompleteBatches++;
    tracked.folder.assertPresent();
    this.#completedOverflows = this.#overflows;
    this.#queue.endGroup();
    yield;
  }

  *#readRounds(): Steps {
    const { tracked } = this;
    if (tracked.pause !== undefined) return yield* this.#keepingHold(this.#readUntilStill());
    if (!tracked.writeLogs.isOn) yield* this.#readUntilPause();
    // The program may have started meanwhile.
    if (tracked.writeLogs.isOn) yield* this.#keepingHold(this.#readUntilStill());
    if (this.#skewed !== undefined) tracked.skewedDatabases = this.#skewed;
  }

  *#readUntilPause(): Steps {
    const { tracked } = this;
    for (let pass = 1, beganAtMs = performance.now();; pass++) {
      this.#overwritten.clear();
      this.#skewed = undefined;
      yield* this.#readWithoutHold();
      if (tracked.hasProgramEnded || tracked.writeLogs.isOn) return;
      const busy = [...this.#overwritten, ...yield* this.#findChanged((path) => this.#isOverwritten(path))];
      const passedMs = performance.now() - beganAtMs;
      if (busy.length === 0 && (this.#skewed === undefined || passedMs > SKEW_WAIT_MS)) return;
      if (pass > PAUSE_WAIT_MAX.passes && passedMs > PAUSE_WAIT_MAX.ms) return this.#giveUpOn(busy);
      yield;
    }
  }

  #isLeftOut(path: string): boolean {
    return this.options.only !== undefined && path !== this.options.only;
  }

  #isDatabase(path: string): boolean {
    return this.tracked.files.getDatabase(path) !== undefined;
  }

  #isOverwritten(path: string): boolean {
    const file = this.tracked.files.getIfInHeap(path);
    return file !== undefined && file.writer.isOverwritten && this.tracked.problemOf(file) === undefined;
  }

  #giveUpOn(paths: readonly string[]): void {
    if (this.options.refusesMixtures) {
      throw new CellError("UNAVAILABLE", `copying ${JSON.stringify(paths[0])}: ${NEVER_PAUSES}`);
    }
    for (const path of paths) {
      this.#omitted.set(path, NEVER_PAUSES);
      this.#changed.add(path);
    }
  }

  /** Renews the hold that `steps` asks for, except while they wait for the program. */
  *#keepingHold(steps: Steps): Steps {
    try {
      for (const step of steps) {
        if (step === PAUSE) this.#hold.release(this);
        else if (this.#queue.isProgramHeld) this.#hold.hold(this);
        yield step;
      }
    } finally {
      this.#hold.release(this);
      this.#queue.isProgramHeld = false;
    }
  }

  *#readUntilStill(): Steps {
    const { tracked } = this;
    const queue = this.#queue;
    const { pause } = tracked;
    this.#mappedInPause = undefined;
    for (let round = 0, heldRounds = 0, sinceMs = performance.now();; round++) {
      yield* tracked.catchUp();
      if (this.#overflows !== tracked.overflows) yield* this.#suspectAll();
      const hasMappedFiles = pause === undefined || (yield* this.#checkMappedFiles(pause));
      if (pause !== undefined && hasMappedFiles && round > 0 && this.#hasOneWholeChange()) return;
      if (heldRounds === FULL_ROUNDS && pause === undefined) this.#noteSkew();
      // A SQLite database is consistent by itself, and its writer may be the worker, which only a pause holds.
      this.#beginRound(this.#takeAll());
      if (heldRounds >= FULL_ROUNDS && pause === undefined) yield* this.#narrowRound((path) => !this.#isDatabase(path));
      if (this.#round.size === 0 && this.#overflows === tracked.overflows) {
        if (hasMappedFiles) return;
        // The program is resting from its last pause, or is still to be stopped.
        queue.isProgramHeld = true;
        yield pause!.isHeld ? undefined : PAUSE;
      }
      const passedMs = performance.now() - sinceMs;
      if (!queue.isProgramHeld) {
        queue.isProgramHeld = round >= HOLD_AFTER.rounds || (round > 0 && passedMs < HOLD_AFTER.roundMs);
        sinceMs = performance.now();
      } else if (++heldRounds > HOLD_MAX.rounds && passedMs > HOLD_MAX.ms) {
        const names = nameList(this.#round.size > 0 ? [...this.#round] : ["a mapped file"]).toWellFormed();
        const problem = `a process changes ${names} ${pause === undefined ? "without a pause" : TOO_MUCH_FOR_PAUSE}`;
        throw new CellError("UNAVAILABLE", `reading ${tracked.folder.path}: ${problem}`);
      }
      yield;
      yield* this.#tree.copyRenames(this.#round);
      for (const path of this.#round) {
        // A path that has just been renamed waits for the next round, which has both names.
        if (this.#newNameOf(path) === undefined) yield* this.#copy(path);
        else this.#changed.add(path);
        yield;
      }
      const folders = new Set<string>();
      for (const path of this.#round) yield void folders.add(parentOf(path));
      for (const folder of folders) yield void this.#awaitRenamesIn(folder);
    }
  }

  /** Returns whether the mapped files were read in the running pause. Has them read once the program has stopped. */
  *#checkMappedFiles(pause: ProgramPause): Steps<boolean> {
    const { mapped } = this.tracked;
    mapped.addNew();
    if (mapped.files.size === 0 || (pause.isHeld && this.#mappedInPause === pause.count)) return true;
    while (pause.isHeld && !pause.hasStopped()) yield;
    if (!pause.isHeld) return false;
    this.#mappedInPause = pause.count;
    mapped.markAll();
    return false;
  }

  /** Whether the last round has read a true state of one file, and no other has changed. That needs no pause. */
  #hasOneWholeChange(): boolean {
    const [path, other] = this.#round;
    return path !== undefined && other === undefined && this.#renamed.size === 0 &&
      this.#changed.isSubsetOf(this.#round) && this.tracked.files.get(path)?.markedImage === undefined &&
      this.#overflows === this.tracked.overflows;
  }

  /** A round may have seen one name of a rename whose events are still to come. */
  #awaitRenamesIn(folder: string): void {
    using opened = tolerating(["ENOENT", "ENOTDIR", "ELOOP", "EACCES"], () => this.tracked.folder.openFolder(folder));
    if (opened !== undefined) awaitRunningRename(opened.fd);
  }

  /** Makes one pass. */
  *#readWithoutHold(): Steps {
    const { tracked } = this;
    for (let round = 0;; round++) {
      if (round === ROUNDS_MAX) {
        throw new CellError(
          "UNAVAILABLE",
          `reading ${tracked.folder.path}: files are renamed faster than they can be read`,
        );
      }
      yield* tracked.catchUp();
      const hasOverflowed = this.#overflows !== tracked.overflows;
      if (hasOverflowed) yield* this.#suspectAll();
      if (round === FULL_ROUNDS && !hasOverflowed) this.#noteSkew();
      yield* this.#takeRound(hasOverflowed ? 0 : round);
      if (round >= FULL_ROUNDS - 1) this.#late ??= new LateRenames();
      if (this.#round.size === 0 && this.#overflows === tracked.overflows) break;
      const vacated = yield* this.#findChanged((path) => isWithin(this.#sources, path) && !tracked.files.has(path));
      yield* this.#tree.copyRenames([this.#round, vacated].values().flatMap((paths) => paths));
      for (const path of this.#round) {
        // A path that has just been renamed waits for the next full round, which has both names. After the full rounds,
        // a deletion waits for the next batch: no database is read then, so a row in the copy may refer to the file.
        const waits = round < FULL_ROUNDS - 1
          ? this.#newNameOf(path) !== undefined
          : !hasOverflowed && this.#isDeleted(path);
        if (waits) this.#changed.add(path);
        else yield* this.#copy(path);
        yield;
      }
    }
  }

  *#copy(path: string): Steps {
    // A program has a link for each packed file. The first reader to examine one stops tracking it, and the others skip it.
    if (this.tracked.files.has(path) || this.table.entries.has(path)) yield* this.#tree.copy(path);
    const file = this.tracked.files.getIfInHeap(path);
    if (this.#isOverwritten(path)) this.#overwritten.add(path);
    const reason = file && this.tracked.problemOf(file);
    if (reason === undefined) this.#omitted.delete(path);
    else this.#omitted.set(path, reason);
  }

  #omitUnprotected(): void {
    for (const { path, reason } of this.tracked.unprotected) this.#omitted.set(path, reason);
  }

  /** Returns whether the open files that were read have only grown. Any other one has to be read again. */
  *#verifyOpenFiles(): Steps<boolean> {
    const { tracked } = this;
    const { unverified } = this.#copier;
    tracked.mapped.addNew();
    let isVerified = true;
    for (const [path, growing] of unverified) {
      try {
        if (!(yield* growing.verify())) {
          isVerified = false;
          tracked.announce(path);
        }
      } catch (error) {
        if (!(error instanceof FileReplaced)) throw error;
        isVerified = false;
      }
    }
    unverified.clear();
    return isVerified;
  }

  *#suspectAll(): Steps {
    this.#overflows = this.tracked.overflows;
    const { table, options: { only }, tracked: { files, initial } } = this;
    if (only !== undefined) return this.#suspect(only);
    if (initial !== undefined) {
      this.#tree.identities = initial.identities();
      return yield* initial.findDifferences(table, (path) => {
        this.#tree.identities.delete(path);
        this.#suspect(path);
      });
    }
    for (const path of files.views.keys()) yield this.#suspect(path);
    for (const path of table.entries.keys()) yield files.has(path) ? undefined : this.#suspect(path);
  }

  #suspect(path: string): undefined {
    const identity = this.tracked.quietFiles.skip(path, this.table);
    if (identity === undefined) return void this.#changed.add(path);
    // The listing of the folder may have announced the file.
    this.#changed.delete(path);
    this.#tree.identities.set(path, identity);
  }

  /** Notes if the last full round has read one database while another one has changed. */
  #noteSkew(): void {
    // The changed paths may be too many for one step, and only the databases of keys are ever paged out.
    const databases = this.tracked.files.inHeap().filter((file) => file.isDatabase).map((file) => file.path)
      .filter((path) => !EVENT_JOURNAL.test(path) && !isKeyPath(path))
      .filter((path) => this.#round.has(path) || this.#changed.has(path));
    const hasDatabase = (paths: PagedSet): boolean => databases.some((path) => paths.has(path));
    if (databases.length > 1 && hasDatabase(this.#round) && hasDatabase(this.#changed)) {
      this.#skewed = databases.sort();
    }
  }

  *#takeRound(round: number): Steps {
    const changed = this.#changed;
    // If only one file is changing, any of its states gives a consistent state of the folder.
    const isCut = round > 0 && this.#round.size === 1 && this.#renamed.size === 0 && changed.isSubsetOf(this.#round);
    if (changed.size === 0 || isCut || (round > 0 && this.#hasOnlyKeys())) return this.#beginRound(new PagedSet());
    if (round < FULL_ROUNDS) return this.#beginRound(this.#takeAll());
    const renamed = new Set(this.#renamed);
    this.#late?.moveTargetsInto(renamed, round === FULL_ROUNDS);
    this.#beginRound(this.#takeAll());
    yield* this.#narrowRound((path) => isWithin(renamed, path) || (round === FULL_ROUNDS && !this.#isDatabase(path)));
  }

  #takeAll(): PagedSet {
    const changed = this.#changed;
    this.#changed = new PagedSet();
    return changed;
  }

  #beginRound(paths: PagedSet): void {
    this.#round = paths;
    this.#renamed.clear();
    this.#newNames.clear();
  }

  /**
   * Leaves the paths that are not due to a later round. The round begins with all paths, because `onRename` would miss
   * a due path that is renamed between two steps and has yet to join.
   */
  *#narrowRound(isDue: (path: string) => boolean): Steps {
    this.#isDue = isDue;
    for (const path of this.#round) {
      if (!isDue(path) && this.#round.delete(path)) this.#changed.add(path);
      yield;
    }
    this.#isDue = undefined;
  }

  *#findChanged(fits: (path: string) => boolean): Steps<string[]> {
    const found: string[] = [];
    for (const path of this.#changed) yield void (fits(path) && found.push(path));
    return found;
  }

  /** Whether only the databases of keys are changing. Each is consistent by itself, and their writes may never pause. */
  #hasOnlyKeys(): boolean {
    return this.#renamed.size === 0 && this.#round.values().every(isKeyPath) && this.#changed.values().every(isKeyPath);
  }

  #newNameOf(path: string): string | undefined {
    this.tracked.drain();
    for (let top = path; top !== "" && this.#newNames.size > 0; top = parentOf(top)) {
      const name = this.#newNames.get(top);
      if (name !== undefined) return name + path.slice(top.length);
    }
    return undefined;
  }

  /** Returns the new name of a renamed path, unless the copy's file of that name still has to be renamed itself. */
  #followedName(path: string): string | undefined {
    const name = this.#newNameOf(path);
    if (name === undefined || isWithin(this.#sources, name)) return undefined;
    return name.startsWith(`${path}/`) || path.startsWith(`${name}/`) ? undefined : name;
  }

  #isDeleted(path: string): boolean {
    this.tracked.drain();
    return !this.tracked.files.has(path) && !isWithin(this.#sources, path);
  }

  #expect(state: "idle" | "reading"): void {
    if (this.#state === state) return;
    throw new CellError(
      "UNAVAILABLE",
      `reading ${this.tracked.folder.path}: the reader is closed, or its last batch is unfinished`,
    );
  }
}
