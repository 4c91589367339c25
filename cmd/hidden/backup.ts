/** `cell __backup`: uploads a state of the cluster's backup for the agent that has started it. */
export { serveUpload as main } from "../../lib/backup/cluster/writer/mod.ts";
