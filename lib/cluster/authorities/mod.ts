/**
 * Manages a cluster's authorities: the nodes and recovery keys that, like the founding node, may admit and remove
 * members and renew their certificates. Each authority has its own root key. `lib/net/root_key_rules` has the rules,
 * `lib/net/identity` the signatures.
 *
 * Any authority can promote other nodes. If no authority is left, the nodes have to leave, and the next token founds a
 * new cluster.
 *
 * **Promoting** (`promotions.ts`). The node generates a key pair and sends the public key. An authority signs a grant
 * for that key. Copying the founder's key was rejected, because a copy could never be revoked.
 *
 * **Demoting** (`demotions.ts`) keeps all members that the signer knows. A member whose certificate was signed by the
 * demoted key requests a new certificate from an authority immediately, or when it is online again
 * (`../credentials/node_certificate_renewer.ts`). Authorities re-sign the removals that the demoted key signed
 * (`removal_reissue.ts`).
 *
 * **Spreading** (`root_list_sync.ts`). The root list has its own RPC method.
 * A node that changes the list sends it to all members. A node that receives a change forwards
 * it to a few. Two nodes compare list digests before each gossip exchange, so the list arrives before the records and
 * removals that depend on it.
 *
 * **Forwarding** (`forward_call.ts`). A node that is not an authority forwards the call to an authority, through the
 * tunnel that `--on` uses. The authority's `managers` setting therefore decides whether the call is allowed. An
 * authority handles its calls itself, and votes are never forwarded.
 *
 * **Invariants.** An authority's key never leaves its node, and a recovery key is never stored. A change is on the
 * signer's disk before it is acknowledged.
 */
export { AuthorityService, type MembershipApi } from "./authority_service.ts";
export { AuthorityManager } from "./authority_manager.ts";
