/**
 * A node's copy of a service's data. The files are in `data/SERVICE`, as on the owner, so a takeover moves nothing.
 * `copies/SERVICE` holds the rest: `state.json`, the `journal`, and folders of files that were set aside.
 *
 * **A batch costs one disk sync.** A follower appends the batch to its journal, syncs the journal, and applies the
 * batch to the files. It syncs the files only when it empties the journal. After a crash it replays the journal.
 *
 * **Checksums detect damage**: at each start, before a takeover, and daily. A damaged copy gets a new id, and then
 * receives the blocks that differ, like any copy that is behind.
 */
export { FolderCopy } from "./folder_copy.ts";
export { isTail } from "./set_aside.ts";
export { ID_FILE } from "./state_file.ts";
