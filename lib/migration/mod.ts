/**
 * Opens the data that earlier releases have stored. Everything that any release has stored opens whole.
 *
 * **A migration runs once, where it can.** `migrateHome` rewrites a home before its agent opens it, and a backup's files
 * before a restore puts them in place. The other modules then know only today's form.
 *
 *     state.db, format 1, and its JSON files   0.1.0   state_format_1.ts
 *     events.db without delayed events         0.1.0   delayed_events.ts
 *     members.json without ports               0.1.0   member_ports.ts
 *     one link record for a data folder        0.2.0   single_link_record.ts
 *     a node's own services                    0.4.0   agent/orchestration/adoption
 *
 * **A migration finds its work in the files**, and does nothing if there is none. Turned down: a version of the whole
 * home, which would be wrong after a restore of some of its files.
 *
 * **A power cut loses nothing.** A migration makes the new form durable in one step, and only then removes the old one.
 * The next start finishes it.
 *
 * **A failed upgrade is rolled back**, and its guard restores only `state.db`. So every other file of the last release
 * keeps its format number, and gains only what that release ignores.
 *
 * **The adoption needs the other nodes.** It hands the cluster the services that a node has as its own, once no node can
 * go back to 0.4.0. One node writes the records, and then each marks its releases as the cluster's, without a restart.
 * After a crash between the two, the next start sets the marks. `cell upgrade` first checks that nodes agree on a name.
 *
 * **To add a migration**, write a file in this folder, a call in `migrate_home.ts` and a row above. One that needs the
 * running agent or other nodes is called by the agent, and gets its row above too.
 *
 * **Some data cannot be rewritten.** Its reader knows each version, and stands beside its writer.
 *
 *     what                        versions           why                     where the older ones are read
 *     a package's manifest        1 to 9             hashed                  package/format/manifest.ts
 *     the fleet's records         1, with additions  signed                  fleet/core/*_codec.ts
 *     conditions for features     `_programs`, ...   signed                  base/node_features.ts
 *     a published package         two bundlers       published               registry/build/earlier_runtime.ts
 *     an author's history         two git refs       published               registry/mirror/history_ref.ts
 *     registry-author.json        no number, 2       only the mirrors tell   registry/authors/named_mirror.ts
 *     a node's backup             1, 3 (holes)       outside of the home     backup/home/backup_format.ts
 *     a service's backup          1, with additions  outside of the home     data/backup/repository.ts
 *     changes of files            1, 2               in a service's backup   data/changes/change.ts
 *     a join token                1, 2               outside of the home     cluster/joining
 *     a release without sandbox   `predatesSandbox`  runs as it was deployed host/sandbox/choose_sandbox.ts
 *
 * **All other formats have had one version.** Each file has its number.
 * - The cluster: `cluster.json`, `coordinate.json`, the roots, `exactly-one.json`, `lease.json`, `fleet.records` and its
 *   extensions, sealed secrets. Those for patterns of stages have their number in their owner's name (`agent/stages`).
 * - The store: its log, commands and snapshots.
 * - Data: a copy's state, journal and log of sent positions, the backup's lag, hung disks, `restored-data.json`.
 * - Databases: the journal `cell-upgrade/journal` in the old folder of an unfinished `cell db upgrade`.
 * - Workflows: the journal `.cell-runs` in a service's data folder.
 * - The cluster's backup: its place with the deputy's states and the earlier keys, `backup.json`, `backup-deputy.json`,
 *   `restore.json`, `backup-progress.json`. The snapshot of a node's events, in the place and in `events/restored/`, is
 *   an `events.db` with that file's number.
 * - The databases of keys: the version of their names is their suffix (`keyed/files`).
 * - The archive of logs: the version is in each file's name (`host/logs/archive_files.ts`).
 * - The node: history, metric totals, the DHT's files, the image store, link records, bundles, lendings, dropped hosts,
 *   and the authors of hosted services.
 * - The hashes of sources: the version is in their folder's name (`package/store/known_hashes.ts`).
 * - Projects and the registry: schemas, the macro lock, records, sources and vouches.
 */
export { migrateHome } from "./migrate_home.ts";
export { SIDE_FILES } from "./state_format_1.ts";
