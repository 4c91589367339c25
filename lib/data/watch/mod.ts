/**
 * Tells synchronously whether a data folder has changed. Workers load this module, so it is small, and it opens no file of the
 * program: closing a descriptor of a database would drop the locks that the worker's own SQLite has on it.
 */
export { FolderWatch, FOUND, isGone, type OpenFolder } from "./folder_watch.ts";
export { databaseOf, PathFilter, SIDE_SUFFIXES } from "./path_filter.ts";
export { WriteWatch } from "./write_watch.ts";
