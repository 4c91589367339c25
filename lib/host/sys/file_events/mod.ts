/**
 * Observes how other processes use files on Linux: their changes, their locks, and whether they have a file open for
 * writing. It also keeps file names and times exact, where the runtime would not, and finds and makes holes.
 */
export { ExpiringLease } from "./expiring_lease.ts";
export { isHole, punchHole } from "./file_holes.ts";
export { decodeName, folderOf, joinPath, nameBytes, nameOf, systemPath } from "./file_names.ts";
export { MILLISECOND_NS, setFileTime, setOpenFileTime } from "./file_times.ts";
export { awaitRunningRename, folderEntries } from "./folder_entries.ts";
export { IN, Inotify } from "./inotify.ts";
export { openFolderBeneath } from "./open_beneath.ts";
export * from "./other_writers.ts";
export { type Mapping, ProcessFiles, SHARED_MEMORY } from "./process_files.ts";
