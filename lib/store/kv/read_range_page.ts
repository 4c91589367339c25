import type { Page } from "./answer.ts";
import type { RangeOptions } from "./command.ts";
import { type Entry, type KeyValue, keyValueOf, sizeOf } from "./key_entry.ts";
import { keyAfter, storedKey } from "./key.ts";
import { PAGE_BYTES_MAX } from "./store_limits.ts";
import type { OrderedItems } from "./btree/ordered_map.ts";
import { type Bounds, boundsOf, type Selection } from "./key_selection.ts";

const NO_VALUE = new Uint8Array(0);

/** One page of the selected keys: as many as `limit` says, or as fit into PAGE_BYTES_MAX. */
export function readRangePage(entries: OrderedItems<Entry>, selection: Selection, options: RangeOptions): Page {
  const { limit = Infinity, isReverse = false, keysOnly = false } = options;
  const bounds = boundsOf(selection);
  const rest = behind(bounds, options);
  const items: KeyValue[] = [];
  let bytes = 0;
  let hasMore = false;
  for (const entry of isReverse ? entries.itemsBackwards(rest.from, rest.end) : entries.items(rest.from, rest.end)) {
    const item = keysOnly ? { ...entry, value: NO_VALUE } : entry;
    bytes += sizeOf(item);
    hasMore = items.length >= limit || (bytes > PAGE_BYTES_MAX && items.length > 0);
    if (hasMore) break;
    items.push(keyValueOf(item));
  }
  return { items, count: entries.count(bounds.from, bounds.end), hasMore };
}

/** Returns the part of the bounds that remains after the previous page. */
function behind({ from, end }: Bounds, { after, isReverse = false }: RangeOptions): Bounds {
  if (after === undefined) return { from, end };
  const key = storedKey(after);
  if (isReverse) return { from, end: end === undefined || key < end ? key : end };
  return { from: key < from ? from : keyAfter(key), end };
}
