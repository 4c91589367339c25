/**
 * How a machine becomes a member: the side that asks (`ask_to_join.ts`) and the side that admits (`admission.ts`).
 *
 * **A token** (`tokens.ts`) has the fingerprint of the authority, a secret, and addresses.
 * 1. The machine makes a key, and finds a node by those addresses or by asking the LAN.
 * 2. It believes the node only if the node's certificate leads to that fingerprint, and shows the secret to an agent
 *    alone.
 * 3. The node takes a use of the token, durably, and only then certifies the key.
 * 4. The machine writes what it will remember, then who it is, then that both fit. Wherever that stops, the machine is
 *    either no member or a whole one.
 *
 * A node that has left and joins again shows the key that it has, and is who it was. Turned down: trust on first use,
 * where the first node to answer is the cluster; one password for all time, which cannot be taken back from a single
 * machine; joining over QUIC, whose listener would have to let clients in without certificates, while TLS over TCP
 * works where UDP does not.
 *
 * **Invariant.** A use of a token is taken before a certificate is made.
 */
export { askToJoin, type JoinAttempt, type JoinDialer, type Joined } from "./ask_to_join.ts";
export { joinDialerOf } from "./join_dialer.ts";
export { Admission } from "./admission.ts";
export { isNumbered } from "./numbered_node_name.ts";
export { Tokens } from "./tokens.ts";
export { InvalidTokenLog } from "./invalid_token_log.ts";
