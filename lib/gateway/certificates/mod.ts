/**
 * The certificates of the published hosts. `docs/operating/https.md` is the manual. This part runs in the agent of a
 * public node, because the agent has the sealing key and the connections to other nodes. A node is public
 * while a public gateway follows its agent's stream (`public_node.ts`).
 *
 * **All state is records** (`records.ts`): the account, each certificate, and each attempt to get one. A record is one
 * sealed file in `keys/` (`record_store.ts`). Public nodes exchange their records, and the later version of a record
 * wins (`record_exchange.ts`). So the backoff and an unfinished order survive a restart and the loss of a node.
 *
 * **A few other nodes keep spare copies** (`spare_copies.ts`), so the certificates outlive the last public node.
 *
 * **One node orders, without a lock** (`renewer.ts`). The public nodes are ranked by id, and a node acts when the nodes
 * ranked before it have not changed the attempt for a while. In a partition both sides may order, which is harmless.
 *
 * **A wildcard is proved by the DNS challenge** (`dns_challenge.ts`), which the public nodes answer in their delegated
 * name. Before a first order, a node publishes a probe value and looks it up, so a missing CNAME costs no validation at
 * the authority. Another host uses that challenge if its probe is found, and otherwise HTTP. Hosts share a wildcard if
 * it is published, or if they are previews or lie below the delegated name (`host_certificates.ts`). While its orders
 * fail, they order their own certificates.
 *
 * **The authority's clock decides**, as read from its `Date` headers. A wrong local clock neither misses a renewal nor
 * causes one.
 *
 * **Invariants.**
 * - Only a published host causes an order, never a request or a handshake.
 * - All reachable public nodes have a challenge before the authority is asked to validate it.
 * - A node exchanges records only with nodes that are among its managers.
 *
 * **Rejected**: a lease in the Raft store, because certificates would expire while it has no majority; the fleet's
 * records, which every node gets; and answering challenges from the account's key alone, which would let a thief of
 * that key get certificates at any time.
 */
export { readCertificate } from "./certificate.ts";
export { lookUpTexts } from "./dns_challenge.ts";
export { PublicNode } from "./public_node.ts";
export type { PeerGateway } from "./record_exchange.ts";
export { RecordStore } from "./record_store.ts";
export { sealedFiles } from "./sealed_files.ts";
export {
  answerSpares,
  dropSpares,
  forgetExpired,
  SpareCopies,
  type SpareCopiesOptions,
  type SparePeer,
  spareVersions,
} from "./spare_copies.ts";
