/**
 * Detects synchronously whether a data folder has changed. Workers load this module, so it is small. It never opens the
 * program's files, because closing a descriptor of a database would release the locks that the worker's own SQLite
 * holds on it.
 */
export { FolderWatch, FOUND, isGone, type OpenFolder } from "./folder_watch.ts";
export { CLOCK_TICK_MS, MappableFiles } from "./mappable_files.ts";
export { MappingWatch } from "./mapping_watch.ts";
export { OpenEvents } from "./open_events.ts";
export * from "./path_filter.ts";
export { WriteWatch } from "./write_watch.ts";
