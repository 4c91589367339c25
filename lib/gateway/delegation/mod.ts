/**
 * The name that `cell domains delegate` gives to the public nodes, and which of them its answers have. This part runs in
 * the agent, and `public/name_server.ts` in the gateway. `docs/operating/delegated-name.md` is the manual.
 *
 * **Two kinds of records** (`records.ts`). Every node repeats the newest delegated name, so the name outlasts the node
 * on which the command ran. Each public node states its addresses, and whether it serves.
 *
 * **Each node decides alone** (`delegated_name.ts`). It answers with the nodes that state that they serve, and that
 * gossip does not suspect. If there is none, it answers with itself. A false suspicion only sends more visitors to the
 * other nodes, so nobody waits for an agreement.
 *
 * **A node leaves before it closes its ports.** It states that it no longer serves, and waits until the last answer
 * with its address has expired. It does not wait if no other node serves, or if a new gateway has taken its ports.
 *
 * **Rejected**: the APIs of DNS providers, which need a key each and take minutes; a floating IP, which only some
 * providers have; and the nodes' names in the NS records, which would show them to the internet.
 */
export { DelegatedName, type DelegatedNameOptions } from "./delegated_name.ts";
export { publicAddressesOf } from "./public_addresses.ts";
export { assertDelegable, DELEGATED_NAME, PUBLIC_ADDRESSES } from "./records.ts";
