/**
 * Identities between machines: keys, the ids that come from them, the certificates that tie instances to nodes and
 * nodes to a cluster, and how a machine becomes a member and stops being one.
 *
 * **Ids come from keys.** A node's id is computed from its public key. So nobody can claim another node's id, and
 * nobody has to hand ids out. A cluster's id is that of its authority's key. Nodes also have names for people; nothing
 * depends on those.
 *
 * **Three levels.** All keys are Ed25519.
 *
 *     authority      its own word             10 years   key on the first node
 *        │ issues     may vouch for nodes
 *     node           cell://CLUSTER/NODE      90 days    key in that node's agent
 *        │ issues     path length 0: for instances only, never for other nodes
 *     instance       cell://CLUSTER/NODE/SERVICE/INSTANCE   1 hour   key in that process, in memory only
 *
 * Both ends of every connection are instances. The agent is one, and so is a command at a shell. A thief of an
 * instance's key is that instance until the key's last certificate has ended, an hour after the process had it renewed.
 * A thief of a node's key can speak as any service of that node, and for no other node, because the node in an
 * instance's URI must be the one whose key signed it. X.509 has no such rule (name constraints are not defined for
 * these URIs). So `verifyIdentity` checks the whole chain itself and relies on no stack below.
 *
 * **Several roots.** The founder's key can make other keys roots, and they can make more (`signed_root_list.ts`;
 * `lib/net/root_key_rules` has the rules). A root that is not demoted is an authority, and certifies nodes as the founder does;
 * `Authority` is the key of one. The founder's own certificate stays the cluster's CA certificate
 * (`Trust.caCertificate`, `authorityPem`). A node's chain then has the root's grants behind it, its lineage
 * (`root_grant_certificate.ts`). The lineage satisfies the QUIC stack, and over TLS it tells a peer of roots that it has not
 * heard of. Only the list says which roots still count.
 *
 * **One certificate is enough.** An instance's certificate carries its node's, as a data URI in the field that X.509
 * has for the issuer's address. That costs 680 bytes in a handshake. Both certificates then have 1.6 KB: two datagrams,
 * well below what a QUIC server may send before it knows the address. The reason is what the runtime tells of a peer:
 *
 * | Bun 1.4.5                               | which certificate                                       | authentic |
 * | --------------------------------------- | ------------------------------------------------------- | --------- |
 * | node:tls, `getPeerX509Certificate()`    | the peer's own                                          | yes       |
 * | node:tls, its `issuerCertificate`       | the next one that the peer has sent, whatever it is     | no        |
 * | node:quic client, `peerCertificate`     | the server's own; `issuerCertificate` is undefined      | yes       |
 * | node:quic server, `peerCertificate`     | the client's **second**: its own is not to be had       | **no**    |
 *
 * The last line is a trap. The handshake shows only that the client has the key of some instance of the cluster. The
 * client chooses the certificate that the server is then shown, and may choose anybody's (`bun_peer_certificate_api.test.ts`
 * does). So on QUIC a client says who it is in its first message (`proveIdentity`): its certificate, and a signature
 * with its key over the certificate that the server has shown it on this connection. The server answers nothing before
 * `verifyProof` has agreed. Only this server can read the message, and it is of no use on another connection.
 *
 *     node:tls, both sides   verifyIdentity(socket.getPeerX509Certificate()?.raw, trust, now, address)
 *     node:quic client       verifyIdentity(session.peerCertificate?.raw, ...), then proveIdentity(credentials, that raw)
 *     node:quic server       verifyProof(first message, own certificate of that session, ...)
 *
 * These certificates have no host names. So a QUIC client needs `verifyPeer: "manual"`, and a TLS client
 * `checkServerIdentity: () => undefined`. With the node's certificate second in the chain, the stacks' own check of the
 * chain works too.
 *
 * **Clocks differ.** A certificate begins ten minutes before it is made, and `verifyIdentity` accepts ten minutes more
 * at both ends. The stacks below have no such tolerance at the end, so a certificate is renewed after half its time.
 *
 * **Refusals explain themselves.** Every check has a message of its own: which certificate, what is wrong, what to do.
 * A peer that is refused during the handshake gets only a number; `alertError` says what it means on that side.
 *
 * **Becoming a member.** A token is one word with the fingerprint of the authority's key, a secret, and addresses. The
 * joining machine first has to see a certificate of an authority with that fingerprint (`createPinnedTrust`), and below
 * it an instance that holds the connection's key. Then it shows the secret, and a request signed with its new key. The
 * cluster keeps a hash of the secret. 128 bits cannot be guessed, and a wrong secret costs a node two hashes.
 *
 * **Stopping to be one.** An authority signs that a node is revoked. Every node can check that,
 * passes it on, and refuses the node from then on. Entries leave the list by themselves: after 90 days the node's
 * certificate has run out, and the entry is not needed.
 *
 * **One file.** `keys/identity.pem` holds the node's key, both certificates and, on the first node, the authority's
 * key. A rename puts it in place. So after a crash the machine is what it was or what it was to become, never half of
 * each. Several files would need a switch between folders to be as safe, and somebody could copy half of them.
 *
 * **Turned down.**
 * - A revocation list in X.509's form: it is signed as a whole, so two nodes' lists cannot be merged without the
 *   authority.
 * - Bearer tokens instead of client certificates: anybody who sees one has it.
 *
 * `docs/internals/decisions/0020-identities-are-certificates-of-one-shape.md` says why we read certificates ourselves, and why
 * requests are not PKCS#10.
 *
 * **Invariants.** No private key leaves the process that made it, except into its own 0600 file. The node that
 * `verifyIdentity` names has signed what it returns. Everything that a node signs begins with its kind (`cell node
 * signature 1` and so on), so no signature passes for another kind of statement, nor for a certificate, which begins
 * with 0x30. Bytes from outside are bounded before they are read, and no reader recurses.
 */
export { alertError, alertOfErrorCode } from "./tls_alert.ts";
export { Authority, createAuthority, NODE_LIFETIME_MS } from "./authority.ts";
export { type Certificate, readCertificate } from "./certificate_parser.ts";
export { createCredentials, createInstanceKey, type Credentials } from "./instance_credentials.ts";
export type { Identity, VerifiedIdentity } from "./identity_uri.ts";
export { formatToken, type JoinToken, parseToken, SECRET_BYTES } from "./join_token.ts";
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
export {
  type AdoptedIdentity,
  adoptIdentity,
  initIdentity,
  loadIdentity,
  refoundIdentity,
  type StoredIdentity,
} from "./identity_file.ts";
export { isNodeId, type NodeId, nodeIdOf, shortId } from "./node_id.ts";
export { createNodeRequest, NODE_REQUEST_BYTES_MAX, readNodeRequest } from "./node_signing_request.ts";
export { formatPem, readPem } from "./pem.ts";
export { PROOF_BYTES_MAX, proveIdentity, verifyProof } from "./identity_proof.ts";
export { CLOCK_TOLERANCE_MS } from "./identity_refusal.ts";
export { type Revocation, REVOCATION_BYTES } from "./revocation.ts";
export { REVOCATIONS_MAX, RevocationSet } from "./revocation_set.ts";
export { createToken, redeem, redemptionError, tokenIdOf, type TokenRecord } from "./join_token_record.ts";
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
