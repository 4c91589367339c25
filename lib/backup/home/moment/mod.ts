/**
 * Gets each service's files as of one moment, or says that it could not. A database that is copied file by file while
 * it writes has tables and a log from different moments, and may never start again.
 *
 * **A cut** (`cut.ts`) is what `cell data pull` gets from the owner of a service's `[cell.data]`. A follower asks the
 * owner too, because its own folder is a true state only between two batches, and pausing it would hold up commits.
 *
 * **Every other folder is read as it is**, between two listings (`folder_listing.ts`). If they show that it has stood
 * still, as for a stopped service, it is as of one moment too. Otherwise `doubt.ts` says why the service may not start.
 *
 * Turned down: stopping or freezing a service without a cut, because a backup has to leave the services running.
 */
export type { Cut } from "./cut.ts";
export { type DataSource, DataSources, type LiveFolder } from "./data_sources.ts";
export { doubtOf, doubtText } from "./doubt.ts";
export { changedFiles, listFolder } from "./folder_listing.ts";
