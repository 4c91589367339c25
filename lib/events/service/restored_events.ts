/**
 * Settles the events of other nodes that a restore has downloaded. They become this node's when their node is removed from
 * the cluster. If that node answers instead, it still has them, and the download is deleted.
 */
import { lstatSync, rmSync } from "node:fs";
import { join } from "node:path";
import { CellError, holdsWithin, SECOND, toCellError } from "../../base/mod.ts";
import { namesIfReadable, syncPath } from "../../host/sys/mod.ts";
import type { WaitingEvent } from "../core/mod.ts";
import { askPeer, type MovedEvent } from "../peers/mod.ts";
import { EventStore, PAGE_BYTES_MAX, PAGE_ROWS_MAX } from "../storage/mod.ts";
import { EventAdopter } from "./event_adopter.ts";
import type { EventHub } from "./event_hub.ts";

const ANSWER_MS_MAX = 2 * SECOND;
/** An adoption that has failed, as for a full queue, is tried again after this time. */
const AGAIN_MS = 30 * SECOND;

/** The dependencies of `settleRestoredEvents`. */
export interface RestoredEventsOptions {
  /** It has a folder with an `events.db` for each node id. */
  readonly folder: string;
  readonly signal: AbortSignal;
  isRemoved(node: string): boolean;
  log(line: string): void;
}

/** Resolves when no download is left, or the signal aborts. Never throws. */
export async function settleRestoredEvents(hub: EventHub, options: RestoredEventsOptions): Promise<void> {
  await Promise.all(namesIfReadable(options.folder).map((node) => settle(hub, node, options)));
}

async function settle(hub: EventHub, node: string, options: RestoredEventsOptions): Promise<void> {
  const { folder, signal, isRemoved, log } = options;
  const isDecided = async (): Promise<boolean> => isRemoved(node) || await answers(hub, node);
  if (!await holdsWithin(Infinity, isDecided, { intervalMs: SECOND, signal })) return;
  const path = join(folder, node);
  const finish = async (): Promise<boolean> => {
    try {
      if (isRemoved(node)) await adoptAll(new EventAdopter(hub), join(path, "events.db"));
      rmSync(path, { recursive: true, force: true });
      syncPath(folder);
      hub.blockedAdoptions.delete(node);
      return true;
    } catch (error) {
      const problem = `the restored events in ${path} wait: ${toCellError(error).message}`;
      if (problem !== hub.blockedAdoptions.get(node)) log(`warn: ${problem}`);
      hub.blockedAdoptions.set(node, problem);
      return false;
    }
  };
  await holdsWithin(Infinity, finish, { intervalMs: AGAIN_MS, signal });
}

/** Gossip alone is no proof of a return, since another member may not have noticed the node's loss yet. */
async function answers({ syncer: { link } }: EventHub, node: string): Promise<boolean> {
  if (!link?.liveMembers().some(({ id }) => id === node)) return false;
  return await askPeer(link, node, "totals", null, ANSWER_MS_MAX) !== undefined;
}

/** Deletes each page from the download once it is stored, so that a crash repeats one page at most. */
async function adoptAll(adopter: EventAdopter, path: string): Promise<void> {
  // The other node has written the download. Through a link, the adoption would empty a database of this node.
  if (lstatSync(path, { throwIfNoEntry: false })?.isFile() === false) {
    throw new CellError("DATA_LOSS", "their database is no regular file");
  }
  const source = new EventStore(path, () => {}, () => {});
  try {
    const waiting = await source.load();
    source.assertLoaded();
    while (waiting.length > 0) {
      let bytes = 0;
      const fitting = waiting.slice(0, PAGE_ROWS_MAX).filter((event) => (bytes += event.bytes) <= PAGE_BYTES_MAX);
      const page = waiting.splice(0, fitting.length);
      await adopter.adopt({ id: null, events: page.map((event) => movedEvent(source, event)), remaining: page.length });
      for (const { sequence, jobs } of page) {
        for (const { handler } of jobs) source.write({ kind: "done", sequence, handler });
      }
      await source.flushed();
    }
    const lists = await source.delayed("handlerLists") ?? [];
    for (let rows; (rows = await source.delayed("ofHandlers", lists))?.length;) {
      await adopter.adoptDelayed(rows);
      await source.delayed("remove", rows.map(({ id }) => id));
    }
    const handlers = (await source.deadCounts()).map(({ handler }) => handler);
    for (let letters; (letters = await source.earliestDead(handlers, null, 0)).length > 0;) {
      await adopter.adoptDead(letters);
      await source.deleteDead(letters);
    }
  } finally {
    await source.close();
  }
}

function movedEvent(source: EventStore, { sequence, id, publishedAtMs, jobs }: WaitingEvent): MovedEvent {
  const payload = source.payloadOf(sequence);
  if (payload === undefined) throw new CellError("DATA_LOSS", `the event ${id} cannot be read from the disk`);
  const moved = jobs.map(({ handler, key, keyRule, attempts, failures }) => (
    { handler, key, keyRule, attempts, failures }
  ));
  return { id, publishedAtMs, payload, jobs: moved };
}
