/**
 * How a machine joins a cluster: the joining side (`ask_to_join.ts`) and the admitting side (`admission.ts`).
 *
 * **A token** (`tokens.ts`) contains the authority's fingerprint, a secret, and addresses.
 * 1. The machine generates a key, and finds a node at those addresses or by searching the LAN.
 * 2. The machine trusts the node only if the node's certificate chains to that fingerprint, and sends the secret only
 *    to an agent.
 * 3. The node durably consumes one use of the token, and only then certifies the key.
 * 4. The machine stores the cluster's state, then its new identity, then a mark that the two belong together. After a
 *    crash at any point, it is either a complete member or not a member.
 *
 * A node that left and joins again presents its existing key, and so keeps its id. Rejected alternatives: trust on
 * first use, which accepts the first node that answers as the cluster; one permanent password, which cannot be revoked
 * for a single machine; joining over QUIC, whose listener would have to accept clients without certificates, and which
 * fails where UDP is blocked.
 *
 * **Invariant.** A use of the token is consumed before a certificate is issued.
 */
export { askToJoin, type JoinAttempt, type JoinDialer, type Joined } from "./ask_to_join.ts";
export { joinDialerOf } from "./join_dialer.ts";
export { Admission } from "./admission.ts";
export { isNumbered } from "./numbered_node_name.ts";
export { Tokens } from "./tokens.ts";
export { InvalidTokenLog } from "./invalid_token_log.ts";
export { renewCertificate } from "./grant_certificate_renewal.ts";
