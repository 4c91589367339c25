/**
 * The parts of a kept service that do not fit into its record: its package, its variables and its secrets. A record has
 * 900 bytes and goes to every node. So it names hashes, and the bytes travel between the nodes that need them.
 *
 * **Three sources** (`artifact_manager.ts`). Before a record is written, its writer and two more nodes have these parts on disk.
 * Every node ranks the nodes alike for a package (`source_ranking.ts`), so a node knows whom to ask first, and when it
 * has to step in for a lost source (`prefetcher.ts`). Every byte is checked against its hash, so no node has to be
 * trusted.
 *
 * **Envelopes** (`secret_envelope.ts`). The variables of a release are one envelope, and each secret is one. An envelope is a
 * text under a random AES-256-GCM key, and that key wrapped for each reader with X25519 (`node_seal_key.ts`). The record
 * names the hash of a list of envelopes (`secret_envelope_list.ts`). No hash covers a plaintext, so none confirms a guessed
 * password. A writer replaces one envelope and copies the ids of the others, so it need not be a reader.
 *
 * **Later readers.** The readers are outside of an envelope's hash. A node that the service's conditions allow asks for
 * the envelope, and any reader wraps the key for it. It asks as soon as it sees the record, not when it has to start:
 * by then the readers may be gone. Readers are never taken off the list, which is how `cell secret ls` knows what a
 * removed node could read.
 *
 * **Services that are not kept** have their secrets in the same files, with their node as the only listed reader. A manager
 * that takes such a service over gets a copy (`PeerApi.takeoverSettings`), and is not listed for that.
 *
 * **Invariants.** A plaintext is in memory only. The key of a stored envelope is wrapped only for the X25519 key in the signed
 * record of a node that the current conditions allow, and only if this node obeys the writers of those conditions. A later
 * reader gets no secret that was replaced or removed. A node stores a new reader before it hands out the key.
 *
 * **Turned down** (docs/internals/decisions/0067, 0068): one key for the whole cluster; secrets in the Raft store; every package on
 * every node.
 */
export { Envelope, type Reader } from "./secret_envelope.ts";
export { ArtifactManager, type Spread } from "./artifact_manager.ts";
export { SOURCE_COUNT } from "./source_ranking.ts";
export { HOME_PACKAGE_STORE } from "./home_package_store.ts";
export { SealKey } from "./node_seal_key.ts";
export type { SecretEdit, SettingsChange, Variables } from "./sealed_settings.ts";
export type { ArtifactSet, ClusterPort, KeptArtifactSet } from "./cluster_interface.ts";
