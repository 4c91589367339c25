/**
 * The backups of a node and of a cluster, and their restores. `docs/operating/backups.md` is the manual.
 *
 *     home/     saves a node's home in one file, and restores it: `cell backup FILE`
 *     cluster/  backs the cluster up to a bucket or folder, and restores a node from there: `cell backup --to`
 *
 * The cluster's backup stores archives in the format of `home/`, and the data of services through `lib/data/backup`.
 * It knows the agent only as a `SurveyedNode`, so a command can restore a home on which no agent runs.
 *
 * **This file exports nothing.** Import the `mod.ts` of a part, so that each command loads only the code that it needs.
 */
export {};
