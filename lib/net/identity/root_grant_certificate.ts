import { assert, MalformedError } from "../../base/mod.ts";
import type { RootId } from "../root_key_rules/mod.ts";
import { type Certificate, readCertificate } from "./certificate_parser.ts";
import { KeyUse } from "./certificate_extension_parser.ts";
import { issueCertificate } from "./issue_certificate.ts";
import type { KeyPair } from "./key_pair.ts";
import { keyIdOf, type NodeId, nodeIdOf, nodeIdOfKeyId } from "./node_id.ts";

/** Replaces the node id in the URI for a recovery key, which is on no node. */
const NO_NODE = "recovery";
const URI = /^cell-root:\/\/([0-9a-f]{32})\/([0-9a-f]{32}|recovery)\/([0-9a-f]{32}|recovery)$/;

/**
 * The contents of a grant: the key that becomes a root, its node, and the signer's node. An undefined node means a
 * recovery key.
 */
export interface GrantContent {
  readonly publicKey: Uint8Array;
  readonly node: NodeId | undefined;
  readonly signerNode: NodeId | undefined;
}

/** A well-formed grant whose signature is not yet verified. */
export interface UnverifiedGrant extends GrantContent {
  readonly certificate: Certificate;
  readonly root: RootId;
  readonly signer: RootId;
}

/**
 * Signs a grant: a certificate with the founder's name as subject and issuer. Such a self-issued certificate does not
 * count against a path length (RFC 5280, section 6.1.4). So a QUIC listener that trusts only the founder's certificate
 * accepts the chains of all roots, and need not restart when the list changes. Loads the certificate library.
 */
export async function issueGrant(content: GrantContent, founder: Certificate, signer: KeyPair): Promise<Uint8Array> {
  const { name, notBeforeMs, notAfterMs } = founder;
  const { publicKey, node = NO_NODE, signerNode = NO_NODE } = content;
  const uri = `cell-root://${nodeIdOf(founder.publicKey)}/${node}/${signerNode}`;
  assert(URI.test(uri), "a grant names nodes by their ids");
  const grant = { name, publicKey, notBeforeMs, notAfterMs, pathLength: 1, uri };
  return (await issueCertificate(grant, { name, key: signer })).der;
}

/** Reads a grant of the cluster of `founder`. Throws INVALID_ARGUMENT for any other certificate. */
export function readGrant(der: Uint8Array, founder: Certificate): UnverifiedGrant {
  const certificate = readCertificate(der);
  const { uri = "", publicKey, subject, issuer, issuerKeyId, keyId, isIssuer, pathLength, keyUse } = certificate;
  const [, cluster, node, signerNode] = URI.exec(uri) ?? [];
  const isGrant = cluster === nodeIdOf(founder.publicKey) && isIssuer && pathLength === 1 &&
    (keyUse & KeyUse.CERTIFICATE_SIGN) !== 0 && keyId !== undefined &&
    Buffer.compare(keyId, keyIdOf(publicKey)) === 0 &&
    [subject, issuer].every((name) => Buffer.compare(name, founder.subject) === 0);
  if (!isGrant || issuerKeyId === undefined) throw new MalformedError("expected a grant of this cluster");
  const root = nodeIdOf(publicKey);
  const signer = nodeIdOfKeyId(issuerKeyId);
  return { certificate, publicKey, root, signer, node: nodeIn(node), signerNode: nodeIn(signerNode) };
}

function nodeIn(segment: string | undefined): NodeId | undefined {
  return segment === NO_NODE ? undefined : segment;
}
