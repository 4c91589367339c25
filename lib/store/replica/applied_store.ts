import { CellError } from "../../base/mod.ts";
import type { Answer, KeyValueStore } from "../kv/mod.ts";
import type { Entry } from "../../raft/mod.ts";
import type { CheckpointSaver } from "./checkpoint_saver.ts";
import type { ReplicaObserver } from "./replica_options.ts";
import { commandOf, tagOf } from "./command_origin_tag.ts";

/** Applies committed log entries to a replica's key-value store. */
export class AppliedStore {
  #term = 0;

  constructor(
    public store: KeyValueStore,
    private readonly saver: Pick<CheckpointSaver, "onApplied">,
    private readonly observer: Pick<ReplicaObserver, "onCommand" | "onTerm">,
  ) {}

  /**
   * Applies entries from `start` on until `untilMs`, but at least one. Returns the array index of the first entry not
   * applied. It reads the clock after each entry, which is cheap, since a large entry can take milliseconds.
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
    // Skip entries that an installed snapshot already covers.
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

/** Applies all remaining entries of a log, committed or not, when no group is left to commit them. */
export function applyLog(store: KeyValueStore, entries: readonly Entry[]): void {
  for (const entry of entries) if (entry.index > store.index) applyEntry(store, entry);
}

/** Applies an entry and returns its answer; undefined if the entry is not a command. */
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
