import { MINUTE, MS, toCellError } from "../../base/mod.ts";
import { folderOf, Inotify, nameOf } from "../../host/sys/file_events/mod.ts";
import type { FileAccess } from "./file_access.ts";
import type { JournalJob } from "./journal_thread.ts";
import { PAUSE, type Steps } from "./steps.ts";
import { type PageSet, WrittenPages } from "./written_pages.ts";

/** The maximum number of threads in this process. Each takes some megabytes of memory and two inotify instances. */
const THREADS_MAX = 8;
/** After this long without a commit, a database gives up its thread if another one needs it. */
const IDLE_MS = MINUTE;
/** The maximum wait for a thread that is behind. */
const LAG_MS_MAX = 50 * MS;

const running = new Set<JournalFollower>();

/**
 * Runs a `JournalWatch` for one database in a thread that blocks on inotify. A journal lasts only for the disk syncs of
 * its commit, so the event loop would miss most of them.
 */
export class JournalFollower {
  readonly #written = new WrittenPages();
  #inotify: Inotify | undefined;
  #usedAtMs = performance.now();

  private constructor(readonly pageBytes: number) {}

  /** Begins to follow a database's journals. Returns undefined if all threads are in use. */
  static start(file: FileAccess, pageBytes: number): JournalFollower | undefined {
    if (running.size >= THREADS_MAX) {
      running.values().find((other) => performance.now() - other.#usedAtMs > IDLE_MS)?.stop();
    }
    if (running.size >= THREADS_MAX) return undefined;
    const follower = new JournalFollower(pageBytes);
    running.add(follower);
    follower.#run(file).catch((error: unknown) =>
      file.context.log(`warn: following the journal of ${JSON.stringify(file.path)}: ${toCellError(error).message}`)
    );
    return follower;
  }

  get isStopped(): boolean {
    return this.#written.state === "stopped";
  }

  /**
   * Returns the pages that may have been written since the previous result, of the first `count` pages. Returns undefined
   * if the thread is behind or does not run.
   */
  *takeWritten(count: number, isUrgent: boolean): Steps<PageSet | undefined> {
    const written = this.#written;
    written.isUrgent = isUrgent;
    for (this.#usedAtMs = performance.now(); written.state !== "starting" && !this.isStopped; yield PAUSE) {
      // The order matters: the thread leaves "waiting" before it takes events from the queue.
      if (!this.#inotify!.hasEventsWithin(0) && written.state === "waiting") return written.take(count);
      if (performance.now() - this.#usedAtMs > LAG_MS_MAX) break;
    }
    return undefined;
  }

  /** Makes the thread end within a second. */
  stop(): void {
    this.#written.enter("stopped");
    running.delete(this);
  }

  async #run(file: FileAccess): Promise<void> {
    using resources = new DisposableStack();
    resources.defer(() => this.stop());
    const inotify = this.#inotify = resources.use(new Inotify());
    const { location } = resources.use(file.context.folder.openFolder(folderOf(file.path)));
    inotify.add(location);
    const job: JournalJob = {
      inotifyFd: inotify.fd,
      databaseWatch: inotify.addWrites(file.fd()),
      location,
      journalName: `${nameOf(file.path)}-journal`,
      pageBytes: this.pageBytes,
      memory: this.#written.memory,
    };
    const { url } = await import("./journal_thread.ts");
    const thread = new Worker(url, { ref: false, smol: true } as WorkerOptions);
    thread.postMessage(job);
    await new Promise((resolve, reject) => {
      thread.addEventListener("close", resolve);
      thread.onerror = ({ message }): void => reject(new Error(message));
    });
  }
}
