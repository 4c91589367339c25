/**
 * Distributes the parts of a service that do not fit into its record: its package, variables and secrets. A record
 * is limited to 900 bytes and is sent to every node. So it contains only hashes, and the content is transferred between
 * the nodes that need it.
 *
 * **Three sources** (`artifact_manager.ts`). Before a record is written, the writer and two more nodes have these
 * artifacts on disk. All nodes compute the same ranking of nodes for a package (`source_ranking.ts`), so each node
 * knows which node to ask first, and when it has to replace a lost source (`prefetcher.ts`). All content is verified
 * against its hash, so no node has to be trusted.
 *
 * **Envelopes** (`secret_envelope.ts`). A release has one envelope for its variables and one for each secret. An
 * envelope contains a text encrypted with a random AES-256-GCM key, and that key wrapped with X25519 for each reader, a
 * node that may decrypt it (`node_seal_key.ts`). The record contains the hash of a list of envelopes
 * (`secret_envelope_list.ts`). No hash covers a plaintext, so no hash can confirm a guessed password. A writer replaces
 * one envelope and copies the ids of the others, so it need not be able to decrypt them.
 *
 * **Later readers.** An envelope's hash does not cover its readers. A node that meets the service's conditions requests
 * the envelope, and any reader wraps the key for that node. The node does so as soon as it sees the record, because the
 * readers may be gone by the time it has to start the service. Readers are never removed from the list, so `cell secret
 * ls` can show which secrets a removed node could read.
 *
 * **A node's own services** store their secrets in the same files, with their node as the only listed reader. A
 * manager that adopts such a service gets a copy (`PeerApi.takeoverSettings`) without being listed as a reader.
 *
 * **Invariants.** Plaintext exists only in memory. A stored envelope's key is wrapped only for the X25519 key in the
 * signed record of a node that meets the current conditions, and only if this node accepts the writers of those
 * conditions as managers. The one exception is the key of the cluster's backup (`backup_grants.ts`). A later reader gets no secret that was replaced or removed. A node stores a new reader before
 * it sends the key.
 *
 * **Rejected alternatives** (docs/internals/decisions/0068): one key for the whole cluster; secrets in the Raft store;
 * every package on every node, which would fill a small disk. If fewer than three nodes take a package, the deploy only
 * warns, because one full disk must not block a repair.
 */
export { Envelope, type Reader } from "./secret_envelope.ts";
export { ArtifactManager, type Spread } from "./artifact_manager.ts";
export { areSealedFor, grantAll, grantVariables, takeBackupGrants } from "./backup_grants.ts";
export { exportSettings, importSettings } from "./deputy_grants.ts";
export { rankSources, SOURCE_COUNT } from "./source_ranking.ts";
export { homePackageStore } from "./home_package_store.ts";
export { decrypt, encrypt } from "./cipher.ts";
export { SEAL_KEY_FILE, SealKey, WRAPPED_BYTES } from "./node_seal_key.ts";
export { openSettingsIn, SECRETS_BYTES_MAX, type SettingsChange, type Variables } from "./sealed_settings.ts";
export type { ArtifactSet, ClusterPort, KeptArtifactSet } from "./cluster_interface.ts";
export { WITHHELD_KEY_MARK } from "./withheld_key.ts";
