/**
 * Gets each service's files as of one moment. A database that is copied file by file while it writes has tables and a
 * log from different moments, and may never start again.
 *
 * **A cut** (`cut.ts`) is what `cell data pull` gets from the agent's capture, which also feeds the cluster's backup. A
 * follower asks the owner, because its own folder is a true state only between two batches.
 *
 * **Without a cut, a folder is read as it is**, between two listings (`folder_listing.ts`). That serves a stopped service,
 * and a node whose agent is down. Unless the listings show that the folder has stood still, the backup fails.
 */
export type { Cut } from "./cut.ts";
export { type DataSource, DataSources, type LiveFolder } from "./data_sources.ts";
export { changedFiles, listFolder } from "./folder_listing.ts";
