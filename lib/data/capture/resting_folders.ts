/**
 * Watches all folders in which nothing happens with one timer, so that an idle service has none of its own. Each look
 * asks the kernel once whether any of them has an event.
 */
import { MINUTE, MS, type Notifier, repeatAligned, succeeds } from "../../base/mod.ts";
import { readableAmong } from "../../host/sys/mod.ts";
import { OpenEvents } from "../watch/mod.ts";
import type { Rest } from "./capture_interface.ts";

/** The interval at which a resting folder looks for what no event reports, such as a late mapping. */
export const REST_REVIEW_MS: number = 2 * MINUTE;
const LOOK_MS = 500 * MS;
/** Every so many looks check that each folder is there. One that is renamed or covered by a mount has no event. */
const LOOKS_PER_CHECK = 4;

/** The dependencies of a `FolderRest`. */
export interface RestingFolder {
  /** The descriptor that becomes readable with the folder's next event. */
  readonly eventsFd: number;
  /** Throws if the folder has been deleted or replaced. */
  assertPresent(): void;
  /** Called every `REST_REVIEW_MS`. It ends the rest if it finds anything. */
  review(): void;
  /** Called once, when the rest ends. */
  onEnd(): void;
}

const rests = new Set<FolderRest>();
let looking: AbortController | undefined;
let looks = 0;
/** When the last look began, on the wall clock. */
let lookedAtMs = 0;

/** One rest of one folder. Its creator must have delivered all events from before `sinceMs`. */
export class FolderRest implements Rest {
  readonly #woken = new Set<Notifier>();
  #reviewAtMs = performance.now() + REST_REVIEW_MS;
  #finalMs: number | undefined;

  constructor(private readonly folder: RestingFolder, private readonly sinceMs: number) {
    if (rests.add(this).size > 1) return;
    lookedAtMs = 0;
    repeatAligned(LOOK_MS, (looking = new AbortController()).signal, FolderRest.#look);
  }

  get untilMs(): number {
    return this.#finalMs ?? Math.max(this.sinceMs, lookedAtMs);
  }

  notifyAtEnd(woken: Notifier): void {
    this.#woken.add(woken);
  }

  end(): void {
    if (!rests.delete(this)) return;
    if (rests.size === 0) looking!.abort();
    this.#finalMs = this.untilMs;
    this.folder.onEnd();
    for (const woken of this.#woken) woken.notify();
  }

  #check(nowMs: number): void {
    if (!succeeds(() => this.folder.assertPresent())) return this.end();
    if (nowMs < this.#reviewAtMs) return;
    this.#reviewAtMs = nowMs + REST_REVIEW_MS;
    this.folder.review();
  }

  static #look(): void {
    const [wallMs, nowMs] = [Date.now(), performance.now()];
    OpenEvents.drain();
    const all = [...rests];
    for (const index of readableAmong(all.map(({ folder }) => folder.eventsFd))) all[index]!.end();
    if (++looks % LOOKS_PER_CHECK === 0) {
      for (const rest of rests) rest.#check(nowMs);
    }
    // The rests that have just ended keep the time of the previous look.
    lookedAtMs = wallMs;
  }
}
