/**
 * Keeps a service running while its files are edited: `cell run --watch`.
 *
 * **The parent process holds the service's name** and never releases it; the service is a child that inherits the lock.
 * So each restart is a fresh process, and callers in between wait as for a starting service. Reloading the module in
 * the same process was rejected, because the old code's timers, connections, listeners and memory would stay.
 *
 * **A change is validated first.** The parent reads the new schema while the old service runs. A syntax error, or a
 * type that cannot be serialized, is reported, and the old code keeps serving. Otherwise the old process drains and the
 * new one starts. If the new code throws on import, the parent reports it and waits for the next change. While nothing
 * serves, the lock file holds the reason, and callers get it in their error.
 *
 * **Detecting changes** (`file_watcher.ts`). Editors replace files instead of writing them, so the watches are on
 * folders, and changes within some milliseconds count as one. Watches fail when a folder is replaced or the system has
 * none left, so the files are also polled every second.
 */
export { superviseFile } from "./supervise_file.ts";
export { fileState, FileWatcher } from "./file_watcher.ts";
