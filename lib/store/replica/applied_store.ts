import { CellError } from "../../base/mod.ts";
import type { Answer, KeyValueStore } from "../kv/mod.ts";
import type { Entry } from "../../raft/mod.ts";
import type { CheckpointSaver } from "./checkpoint_saver.ts";
import type { ReplicaObserver } from "./replica_options.ts";
import { commandOf, tagOf } from "./command_origin_tag.ts";

/** The keys and values of a replica, to which it applies the log as far as that is decided. */
export class AppliedStore {
  #term = 0;

  constructor(
    public store: KeyValueStore,
    private readonly saver: Pick<CheckpointSaver, "onApplied">,
    private readonly observer: Pick<ReplicaObserver, "onCommand" | "onTerm">,
  ) {}

  /**
   * Applies entries from `start` on until they or the time are over, but one at least. Gives the place of the first that is
   * left. A look at the clock after each costs little beside the smallest entry, and a large one may take milliseconds.
   */
  apply(entries: readonly Entry[], start: number, untilMs: number): number {
    for (let at = start; at < entries.length; at++) {
      if (at > start && performance.now() > untilMs) return at;
      this.#applyOne(entries[at]!);
    }
    return entries.length;
  }

  #applyOne(entry: Entry): void {
    const { store, observer } = this;
    const { index, term, data } = entry;
    // A snapshot has come in between.
    if (index <= store.index) return;
    const answer = applyEntry(store, entry);
    if (answer !== undefined) {
      this.saver.onApplied(data, answer);
      observer.onCommand(tagOf(data), answer);
    }
    if (term === this.#term) return;
    this.#term = term;
    observer.onTerm(term);
  }
}

/** Applies the rest of a log for which there is no group any more: nobody will decide whether it counts. */
export function applyLog(store: KeyValueStore, entries: readonly Entry[]): void {
  for (const entry of entries) if (entry.index > store.index) applyEntry(store, entry);
}

/** Gives the answer to a command; undefined for an entry that is none. */
function applyEntry(store: KeyValueStore, { index, kind, data }: Entry): Answer | undefined {
  if (kind !== "command") {
    store.skip(index);
    return undefined;
  }
  const answer = store.apply(index, commandOf(data));
  if (answer.kind === "too_new") throw tooNew(answer.version);
  return answer;
}

function tooNew(version: number): CellError {
  return new CellError(
    "FAILED_PRECONDITION",
    `the log has a command of version ${version}, which this version of cell does not know: update cell on this node`,
  );
}
