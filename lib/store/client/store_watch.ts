import { backoffMs, MS, SECOND } from "../../base/mod.ts";
import type { Change, Keys } from "../role_api.ts";
import { isSilence, type StoreClient } from "./store_client.ts";

/** Before another member is asked. */
const PAUSE_MS = 200 * MS;
/** The pause doubles up to here until there is a change: thousands of watches would keep a store busy that has no leader. */
const PAUSE_MS_MAX = 2 * SECOND;

/** Which changes a watch gives. */
export interface WatchOptions {
  /** The first revision. @default the next one */
  fromRevision?: number | undefined;
  /** Ends the watch. */
  signal?: AbortSignal | undefined;
}

/**
 * The changes of some keys, each once and without gaps, also when the member that tells them dies. Throws OUT_OF_RANGE if
 * the changes since `fromRevision` are no longer kept.
 */
export async function* watchKeys(
  client: StoreClient,
  keys: Keys,
  { fromRevision, signal }: WatchOptions = {},
): AsyncGenerator<Change, void, void> {
  let revision = fromRevision ?? (await client.range({ ...keys, limit: 0 })).revision + 1;
  /** So many changes of `revision` were given. */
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
        if (change.revision !== revision) [revision, given, known] = [change.revision, 0, 0];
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
