/**
 * Keeps a service running while its files are edited: `cell run --watch`.
 *
 * **The parent holds the name.** The parent process holds the service's name and never gives it up; the service is a
 * child that inherits the lock. So a restart is a new process with nothing of the old one in it, and callers that come
 * in between wait for a service that is starting. Turned down: loading the changed module into the same process,
 * because timers, connections, listeners and memory of the old code would live on.
 *
 * **A change is tried before it is made.** The parent reads the new schema first, while the old service runs. A syntax
 * error, or a type that cannot cross the wire, is reported, and the old code goes on serving. Otherwise the old process
 * drains and the new one starts. If the new code throws on import, the parent reports it and waits for the next change.
 * While nothing serves, the lock says why, and callers are told.
 *
 * **Finding changes** (`file_watcher.ts`). Editors replace files instead of writing them, so the system watches folders, and
 * changes within some milliseconds count as one. Watching alone would go blind when a folder is replaced or the system
 * has no watches left, so the files are looked at every second as well.
 */
export { superviseFile } from "./supervise_file.ts";
export { fileState, FileWatcher } from "./file_watcher.ts";
