/**
 * Identities between machines: keys, the ids derived from them, the certificates that tie instances to nodes and nodes
 * to a cluster, and how a machine joins and is revoked.
 *
 * **Ids come from keys.** A node's id is a hash of its public key. So no node can claim another's id, and no registry
 * has to assign ids. A cluster's id is the id of its authority's key. Nodes also have names for people; nothing depends
 * on those.
 *
 * **Three levels.** All keys are Ed25519.
 *
 *     authority      self-signed              10 years   key on the first node
 *        │ issues     may certify nodes
 *     node           cell://CLUSTER/NODE      90 days    key in that node's agent
 *        │ issues     path length 0: for instances only, never for other nodes
 *     instance       cell://CLUSTER/NODE/SERVICE/INSTANCE   1 hour   key in that process, in memory only
 *
 * Both ends of every connection are instances; the agent and a command at a shell count as instances too. A stolen
 * instance key can impersonate that instance until its last certificate expires, an hour after the last renewal. A
 * stolen node key can impersonate any service of that node, but no other node, because the node in an instance's URI
 * must be the one whose key signed it. X.509 has no such rule (name constraints are not defined for these URIs). So
 * `verifyIdentity` checks the whole chain itself and does not rely on the TLS or QUIC stack.
 *
 * **Several roots.** The founder's key can make other keys roots, and those can make more (`signed_root_list.ts`;
 * `lib/net/root_key_rules` has the rules). A root that is not demoted is an authority, and certifies nodes as the
 * founder does; `Authority` holds such a key. The founder's own certificate stays the cluster's CA certificate
 * (`Trust.caCertificate`, `authorityPem`). A node's chain then continues with its lineage: the grants from its root up
 * to the founder (`root_grant_certificate.ts`). The QUIC stack needs the lineage to validate the chain, and over TLS a
 * peer learns new roots from it. Only the list of roots determines which roots are still valid.
 *
 * **One certificate is enough.** An instance's certificate embeds its node's, as a data URI in the X.509 field for the
 * issuer's address. That costs 680 bytes in a handshake. Both certificates then have 1.6 KB: two datagrams, well below
 * what a QUIC server may send before it has validated the address. The reason is that the runtime does not expose a
 * peer's verified chain over QUIC:
 *
 * | Bun 1.5.0                               | which certificate                                       | authentic |
 * | --------------------------------------- | ------------------------------------------------------- | --------- |
 * | node:tls, `getPeerX509Certificate()`    | the peer's own                                          | yes       |
 * | node:tls, its `issuerCertificate`       | the issuer of the peer's own                            | yes       |
 * | node:quic client, `peerCertificate`     | the server's own; `issuerCertificate` is undefined      | yes       |
 * | node:quic server, `peerCertificate`     | the client's own                                        | yes       |
 *
 * Nodes up to 0.2.0 run on a Bun whose QUIC server sees only the client's second certificate, which can be anybody's.
 * So on QUIC a client proves its identity in its first message (`proveIdentity`): it sends its certificate, and
 * signs the certificate that the server presented on this connection. The server answers nothing until `verifyProof`
 * succeeds. Only this server can read the message, and it is useless on another connection.
 *
 *     node:tls, both sides   verifyIdentity(socket.getPeerX509Certificate()?.raw, trust, now, address)
 *     node:quic client       verifyIdentity(session.peerCertificate?.raw, ...), then proveIdentity(credentials, that raw)
 *     node:quic server       verifyProof(first message, own certificate of that session, ...)
 *
 * These certificates have no host names. So a QUIC client needs `verifyPeer: "manual"`, and a TLS client
 * `checkServerIdentity: () => undefined`. With the node's certificate second in the chain, the stacks' own check of the
 * chain works too.
 *
 * **Clocks differ.** A certificate is backdated by ten minutes, and `verifyIdentity` tolerates ten more minutes at both
 * ends. The TLS and QUIC stacks have no such tolerance at expiry, so a certificate is renewed after half its lifetime.
 *
 * **Refusals explain themselves.** Every check has its own message: which certificate, what is wrong, what to do. A
 * peer that is refused during the handshake gets only an alert number, which `alertError` turns into a message.
 *
 * **Joining.** A token is one word with the fingerprint of the authority's key, a secret, and addresses. The joining
 * machine first verifies that the CA certificate has that fingerprint (`createPinnedTrust`), and that the server is an
 * instance under that CA. Then it sends the secret, and a request signed with its new key. The cluster stores only a
 * hash of the secret. 128 bits cannot be guessed, and a wrong secret costs a node two hashes.
 *
 * **Revocation.** An authority signs that a node is revoked. Every node verifies the revocation, forwards it, and
 * refuses the node from then on. Entries expire from the list: after 90 days the node's certificate has expired, and
 * the entry is not needed.
 *
 * **One file.** `keys/identity.pem` holds the node's key, both certificates and, on the first node, the authority's
 * key. It is replaced by a rename, so after a crash the machine has either its old or its new identity. Several files
 * would need an atomic switch between folders to be as safe, and a user could copy only some of them.
 *
 * **Turned down.**
 * - An X.509 revocation list: it is signed as a whole, so two nodes' lists cannot be merged without the authority.
 * - Bearer tokens instead of client certificates: anybody who sees a token can use it.
 *
 * `docs/internals/decisions/0020-certificates-have-one-shape.md` explains why Cell parses certificates itself, and why
 * requests are not PKCS#10.
 *
 * **Invariants.** No private key leaves the process that made it, except into its own 0600 file. An identity that
 * `verifyIdentity` returns was signed by the node that it names. Everything that a node signs begins with a label
 * (`cell node signature 1` and so on), so no signature is valid for another kind of statement, or for a certificate,
 * which begins with 0x30. The size of untrusted input is checked before parsing, and no parser recurses.
 */
export { alertError, alertOfErrorCode } from "./tls_alert.ts";
export { Authority, NODE_LIFETIME_MS } from "./authority.ts";
export { type Certificate, readCertificate } from "./certificate_parser.ts";
export { createCredentials, type Credentials } from "./instance_credentials.ts";
export type { Identity, VerifiedIdentity } from "./identity_uri.ts";
export { FINGERPRINT_BYTES, formatToken, type JoinToken, parseToken, SECRET_BYTES } from "./join_token.ts";
export {
  createKeyPair,
  type KeyPair,
  keyPairOfSeed,
  privateKeyPem,
  PUBLIC_KEY_BYTES,
  readPrivateKey,
  SIGNATURE_BYTES,
  signRaw,
  verifyRaw,
} from "./key_pair.ts";
export { readKeyFile } from "./read_key_file.ts";
export { INSTANCE_LIFETIME_MS, NodeIdentity, verifyNodeSignature } from "./node_identity.ts";
export * from "./identity_file.ts";
export { isNodeId, type NodeId, nodeIdOf, shortId } from "./node_id.ts";
export { createNodeRequest, NODE_REQUEST_BYTES_MAX, readNodeRequest } from "./node_signing_request.ts";
export { formatPem, readPem } from "./pem.ts";
export { PROOF_BYTES_MAX, proveIdentity, verifyProof } from "./identity_proof.ts";
export { CLOCK_TOLERANCE_MS } from "./identity_refusal.ts";
export { type Revocation, REVOCATION_BYTES } from "./revocation.ts";
export { REVOCATIONS_MAX, RevocationSet } from "./revocation_set.ts";
export {
  createToken,
  redeem,
  redemptionError,
  tokenIdOf,
  type TokenOptions,
  type TokenRecord,
} from "./join_token_record.ts";
export { RootStore } from "./root_key_store.ts";
export { formatRecoveryKey, parseRecoveryKey, RECOVERY_SEED_BYTES } from "./recovery_key.ts";
export { issuerOf, ROOTS_BYTES_MAX, SignedRootList } from "./signed_root_list.ts";
export { memberTagOf } from "./root_statement_signing.ts";
export { canRecertify, recertify } from "./recertify_own_node.ts";
export { createPinnedTrust, createTrust, fingerprintOf, type Trust } from "./trust_anchors.ts";
export { verifyIdentity } from "./verify_instance_identity.ts";
export { verifyNode } from "./verify_node_certificate.ts";
export { RefusalLog } from "./refusal_log.ts";
export { loadX509Library } from "./issue_certificate.ts";
export { keyCertificatePem } from "./key_certificate.ts";
