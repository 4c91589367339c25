/**
 * A node's copy of a service's data. The files lie in `data/SERVICE`, as on the owner, so a takeover moves nothing.
 * `copies/SERVICE` has the rest: `state.json`, the `journal`, and folders of files that were set aside.
 *
 * **A batch is one sync.** A follower appends the batch to its journal, syncs the journal, and applies the batch to the files. It
 * syncs the files only when it empties the journal. After a crash it applies the journal again.
 *
 * **Damage is found by checksums**: at each start, before a takeover, and daily. A damaged copy gets a new id and is repaired by
 * differences, like any other that is behind.
 */
export { FolderCopy } from "./folder_copy.ts";
