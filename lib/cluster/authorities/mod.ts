/**
 * The agent's part in having several roots: nodes and recovery keys that admit, remove and renew as the founder does.
 * `lib/net/root_key_rules` has the rules, `lib/net/identity` the signatures.
 *
 * The founder can promote other nodes. If no authority is left, the nodes leave, and the next token founds a new cluster.
 *
 * **Promoting** (`promotions.ts`). The node makes a key of its own and shows the public half. An authority signs the grant. A
 * copy of the founder's key was turned down: it could never be taken back. The first grant waits until all agents and workers
 * understand several roots (`multi_root_support_check.ts`), because the others would refuse the nodes that a new
 * authority certifies.
 *
 * **Demoting** (`demotions.ts`) keeps all members that the signer knows. Each of them that has its certificate from the demoted
 * key asks an authority for another one at once, or when it is back (`../credentials/node_certificate_renewer.ts`).
 * Authorities sign anew the removals that the demoted key has signed (`removal_reissue.ts`).
 *
 * **Spreading** (`root_list_sync.ts`). Nodes of 5e40779 refuse longer exchanges, so the list has a method of its own. A node that
 * changes the list tells all members. A node that hears of a change tells a few. Two nodes compare digests before each exchange
 * of gossip, so the list arrives before the records and removals that rest on it.
 *
 * **Forwarding** (`forward_call.ts`). A node that is no authority makes the same call at an authority, through the tunnel that
 * `--on` uses. So the authority's `managers` decide. An authority answers for itself, and no vote is ever passed on.
 *
 * **Invariants.** An authority's key never leaves its node, and a recovery key is never stored. A change is on the signer's disk
 * before it is acknowledged.
 */
export { AuthorityService, type MembershipApi } from "./authority_service.ts";
export { AuthorityManager } from "./authority_manager.ts";
