/**
 * The agent's part in having several roots: nodes and recovery keys that admit, remove and renew as the founder does.
 * `lib/net/roots` has the rules, `lib/net/identity` the signatures.
 *
 * The founder can promote other nodes. Survivors without any holder leave, and found a new cluster with their next token.
 *
 * **Promoting** (`promotions.ts`). The node makes a key of its own and shows the public half. A holder signs the grant. A
 * copy of the founder's key was turned down: it could never be taken back. The first grant waits until all agents and workers
 * understand several roots (`version_check.ts`), because the others would refuse the nodes that a new holder certifies.
 *
 * **Demoting** (`demotions.ts`) keeps all members that the signer knows. Each of them that has its certificate from the demoted
 * key asks a holder for another one at once, or when it is back (`../credentials/certificate_renewer.ts`). Holders sign
 * anew the removals that the demoted key has signed (`demotion_cleanup.ts`).
 *
 * **Spreading** (`root_list_sync.ts`). Released nodes refuse longer exchanges, so the list has a method of its own. A node that
 * changes the list tells all members. A node that hears news tells a few. Two nodes compare digests before each exchange
 * of gossip, so the list arrives before the records and removals that rest on it.
 *
 * **Passing on** (`forward_call.ts`). A node that is no holder makes the same call at a holder, through the tunnel that
 * `--on` uses. So the holder's `managers` decide. A holder answers for itself, and no vote is ever passed on.
 *
 * **Invariants.** A holder's key never leaves its node, and a recovery key is never stored. A change is on the signer's disk
 * before it is acknowledged.
 */
export { HolderService, type MembershipApi } from "./authority_service.ts";
export { Holders } from "./authority_manager.ts";
