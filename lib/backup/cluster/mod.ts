/**
 * The cluster's continuous backup: `cell backup --to`. `docs/operating/backups.md` is the manual.
 *
 * **One authority writes it** (`writer/`). Only it and a `deputy/` have the credentials. It uploads its home as archives in the
 * format of `lib/backup/home`, and the owners of data run `lib/data/backup` through it. So a folder on that node works
 * like a bucket, and a board reaches only the folders of the services that it has.
 * The writer first copies the other nodes' packages, images, secrets and store keys into its home (`writer/collector.ts`).
 *
 * | object in the place (`place/`)              | content                                                        |
 * | ------------------------------------------- | -------------------------------------------------------------- |
 * | `cluster/generations/NUMBER-KEY-RANDOM`     | the earlier keys, if any; the last one's machine may write     |
 * | `cluster/states/NUMBER-SEQUENCE-TIME-HASH`  | the services and members at one time, and the names of pieces  |
 * | `cluster/pieces/RANDOM`                     | up to 4 MiB of an archive, sealed for the user's key           |
 * | `cluster/deputy/states/…`, `…/pieces/…`     | the same two of the deputy, which a restore merges in          |
 * | `cluster/clock/SEQUENCE-RANDOM`             | the writers' run time, and when each state was first seen      |
 * | `cluster/probe`                             | random; the command has tried the storage                      |
 * | `data/SERVICE/…`                            | the backup of a service's data, under a key of its own         |
 * | `data/SERVICE/nodes/NODE/…`                 | the same for each further node with a folder of its own        |
 * | `data/SERVICE/nodes/NODE/hosts/HASH/…`      | the same for a host folder that the user has included          |
 * | `data/nucleus/nodes/ID/…`                   | the same for a snapshot of the events of another node          |
 *
 * **Each node's events are in it.** The writer's are an archive of its states. Each other node backs up a snapshot of its own
 * (`lib/agent/copies/events_backup.ts`), under a key of its own. Its record says whether it has events (`node_events.ts`).
 * If it has, a restore reports their loss. If it has none, it may be off at no cost. Without the record, as from a node of
 * the last release, the backup is incomplete (`writer/silent_members.ts`).
 *
 * **The user's key is on no node** (`place/keys.ts`). The writer has its public half, and a secret from which the keys of
 * the services follow. It authenticates each object with that secret, because anybody with the public half can seal.
 *
 * **States expire and are proved like generations of data**, by the writers' run time (`Upkeep` of `lib/data/backup`).
 *
 * **A new key begins a generation**, whose object holds the earlier secrets under the new one. So from that one write on,
 * the new key opens all data, also that of a node that is off, while each owner begins a snapshot under it. The pieces are
 * uploaded again. Those of earlier states need the earlier key, since no node could seal them anew (`restore/fitting_key.ts`).
 *
 * **A restore changes nothing until it has all that can be read** (`restore/`). It then begins a generation, and replaces the home
 * as `cell restore FILE` does. The agent that starts next takes the data over, unless the backup lists other members.
 *
 * **Access does not go back in time** (`restore/ended_access.ts`). Each state names the versions of the grants, so a restore
 * sees which of them have ended since. Its agent counts those as removed from its start on.
 *
 * **Turned down.**
 * - Credentials on each owner of data: the backup would outlast the writer's outage, but each board could delete it.
 * - A prefix for each generation: a restore would have to upload all data again.
 * - A snapshot of the store also where the writer has a member: a restored member already knows when to catch up or to wait.
 */
export { ClusterBackupAdapter } from "./adapter.ts";
export { isBackupDeputy } from "./announcement.ts";
export type { ClusterPlaces } from "./cluster_places.ts";
export { announceEvents } from "./node_events.ts";
export { restoredDataAt } from "./restored_data.ts";
export { isFinishedByAgent, readRestoreRecord, writeRestoreRecord } from "./restore_record.ts";
export { storedPublicKey } from "./settings_file.ts";
