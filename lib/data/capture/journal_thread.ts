/** The thread of a `JournalFollower`. Import it with `import()`, so that the compiled binary has it as a module of its own. */
import { close, closeSync } from "node:fs";
import { MS, SECOND, tolerating } from "../../base/mod.ts";
import { IN, Inotify } from "../../host/sys/file_events/mod.ts";
import { requestShortSlices } from "../../host/sys/mod.ts";
import { ConfinedFolder } from "./confined_folder.ts";
import { type JournalEvent, JournalWatch } from "./journal_watch.ts";
import { WrittenPages } from "./written_pages.ts";

/** The longest time in one system call, during which the runtime cannot end the thread. */
const WAIT_MS_MAX = SECOND;
/**
 * How long the thread ignores the writes of a commit whose new journal it has opened. Waking for each of them uses up
 * its share of a busy processor, so that it comes too late for the next journal.
 */
const COMMIT_WAIT_MS = 2 * MS;
/**
 * The maximum number of journals that are being closed in the background. Only a turn of the event loop reports the
 * finished ones, and a turn may outlast a journal, so the number is large.
 */
const CLOSING_MAX = 1024;

/** This module's URL, valid in the compiled binary too. */
export const url: string = import.meta.url;

/** The only message to the thread. Its sender keeps the descriptors open until the thread has ended. */
export interface JournalJob {
  readonly inotifyFd: number;
  /** The watch of the database itself, which also reports writes through other hard links. */
  readonly databaseWatch: number;
  /** A path of the database's folder, which is watched too. */
  readonly location: string;
  readonly journalName: string;
  readonly pageBytes: number;
  /** The memory of the `WrittenPages`. */
  readonly memory: SharedArrayBuffer;
}

declare const self: Worker;

async function follow(job: JournalJob): Promise<void> {
  requestShortSlices();
  let closing = 0;
  let hasNewJournal = false;
  using names = new Inotify();
  names.add(job.location, IN.CREATE | IN.DELETE);
  const inotify = new Inotify(job.inotifyFd);
  const written = new WrittenPages(job.memory);
  using folder = new ConfinedFolder(job.location);
  using watch = new JournalWatch({
    takeEvents: () => {
      const events = takeEvents(inotify, job);
      hasNewJournal ||= events.includes("journal created");
      return events;
    },
    openJournal: () => tolerating(["EAGAIN"], () => folder.openFile(job.journalName)),
    // The last close of a removed journal frees its blocks, and may wait for the disk during the whole next commit.
    closeJournal: (fd) => {
      if (closing === CLOSING_MAX) return closeSync(fd);
      closing++;
      close(fd, () => closing--);
    },
    written,
    pageBytes: job.pageBytes,
  });
  while (written.state !== "stopped") {
    written.enter("reading");
    names.drain(() => {});
    hasNewJournal = false;
    watch.catchUp();
    written.enter("waiting");
    if (closing >= CLOSING_MAX / 2) await new Promise(setImmediate);
    if (hasNewJournal && !written.isUrgent && names.hasEventsWithin(COMMIT_WAIT_MS)) continue;
    inotify.hasEventsWithin(WAIT_MS_MAX);
  }
}

/** Throws if events were lost. */
function takeEvents(inotify: Inotify, { databaseWatch, journalName }: JournalJob): JournalEvent[] {
  const events: JournalEvent[] = [];
  inotify.drain((watch, mask, name) => {
    if (mask & IN.OVERFLOW) throw new Error("the kernel has dropped file events");
    if (watch === databaseWatch) events.push("database written");
    if (name !== journalName) return;
    if (mask & IN.CREATE) events.push("journal created");
    else if (mask & IN.MODIFY) events.push("journal written");
    else if (mask & IN.CLOSE_WRITE) events.push("journal closed");
    else if (mask & (IN.DELETE | IN.MOVED_FROM | IN.MOVED_TO)) events.push("journal removed");
  });
  return events;
}

if (!Bun.isMainThread) {
  self.onmessage = ({ data }: MessageEvent<JournalJob>): void => {
    self.onmessage = null;
    follow(data).catch(reportError);
  };
}
