/**
 * Maps and sets that keep all but their latest entries on disk, so that the memory of an agent does not grow with the
 * number of its services' files.
 *
 * The entries lie in *pages*, each with a range of keys. A page never changes, so a clone shares the pages of its map.
 * All pages of a process are in one file without a name, which is to the process what swap is:
 *
 * - The file ends with the process, so no crash can leave a wrong one, and it is no stored format.
 * - A page that the disk refuses stays in the heap, so a full disk fails no operation.
 * - A page that comes back damaged ends the process, whose successor reads the data folders again.
 *
 * Turned down: a temporary SQLite database. A clone would copy all rows, a full disk would fail the batch that deletes
 * files to make room, and SQLite does not notice a damaged page.
 */
export { type Codec, HEAP_ENTRIES_MAX, PagedMap, type ReadonlyPagedMap } from "./paged_map.ts";
export { PagedSet } from "./paged_set.ts";
export { takeNext } from "./take_next.ts";
