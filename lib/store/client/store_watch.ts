import { backoffMs, MS, SECOND } from "../../base/mod.ts";
import type { Change, Keys } from "../role_api.ts";
import { isSilence, type StoreClient } from "./store_client.ts";

/** The delay before a broken watch is resumed on another member. */
const PAUSE_MS = 200 * MS;
/**
 * The maximum retry delay. It doubles until a change arrives, so that thousands of watches do not overload a store
 * without a leader.
 */
const PAUSE_MS_MAX = 2 * SECOND;

/** The options of `watchKeys`. */
export interface WatchOptions {
  /** The first revision whose changes are delivered. @default the store's next revision */
  fromRevision?: number | undefined;
  /** Ends the watch. */
  signal?: AbortSignal | undefined;
}

/**
 * Yields the changes of some keys, each once and without gaps, even if the serving member dies. Throws OUT_OF_RANGE if
 * the changes since `fromRevision` are no longer kept.
 */
export async function* watchKeys(
  client: StoreClient,
  keys: Keys,
  { fromRevision, signal }: WatchOptions = {},
): AsyncGenerator<Change, void, void> {
  let revision = fromRevision ?? (await client.range({ ...keys, limit: 0 })).revision + 1;
  /** The number of changes of `revision` that have already been yielded. */
  let given = 0;
  const isOver = () => signal?.aborted === true;
  let failures = 0;
  while (!isOver()) {
    let known = given;
    try {
      const request = { ...keys, from_revision: revision };
      const changes = client.service.stream("watch", [request], signal === undefined ? {} : { signal });
      for await (const item of changes) {
        const change = item as Change;
        if (change.revision !== revision) {
          revision = change.revision;
          given = 0;
          known = 0;
        }
        if (known > 0) known--;
        else {
          given++;
          failures = 0;
          yield change;
        }
      }
    } catch (error) {
      if (isOver()) return;
      if (!isSilence(error)) throw error;
    }
    await Bun.sleep(backoffMs(++failures, PAUSE_MS, PAUSE_MS_MAX));
  }
}
