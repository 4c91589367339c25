import { type Certificate, readCertificate } from "./certificate_parser.ts";
import { KeyUse } from "./certificate_extension_parser.ts";
import { parseNodeUri } from "./identity_uri.ts";
import { verifyRaw } from "./key_pair.ts";
import { keyIdOf, type NodeId, nodeIdOf, shortId } from "./node_id.ts";
import { checkTime, JOIN_AGAIN, refused } from "./identity_refusal.ts";
import { issuerOf } from "./signed_root_list.ts";
import type { Trust } from "./trust_anchors.ts";
import { orThrow } from "../../base/mod.ts";

/** A node whose certificate has been verified. */
export interface VerifiedNode {
  readonly id: NodeId;
  /** The node's human-readable name. */
  readonly name: string;
  readonly certificate: Certificate;
}

/**
 * Checks the certificate of a node: form, authority, signature, id, time and revocation. `peer` says in errors where it
 * comes from. Throws UNAUTHENTICATED.
 */
export function verifyNode(der: Uint8Array, trust: Trust, nowMs: number, peer: string): VerifiedNode {
  const certificate = readOf(der, "the node's certificate", peer);
  const uri = certificate.uri === undefined ? undefined : parseNodeUri(certificate.uri);
  const { isIssuer, pathLength, keyUse, publicKey } = certificate;
  if (uri === undefined || !isIssuer || pathLength !== 0 || (keyUse & KeyUse.CERTIFICATE_SIGN) === 0) {
    const found = `URI ${quoted(certificate.uri)}, CA ${isIssuer}, path length ${pathLength}`;
    throw refused(
      peer,
      `"${certificate.name}" is no node: expected a certificate that the authority issued to a node, for issuing instances' ` +
        `certificates only; found ${found}. Do not connect.`,
    );
  }
  const id = nodeIdOf(publicKey);
  const what = `the certificate of node ${shortId(id)} (${certificate.name})`;
  if (uri.node !== id) {
    throw refused(peer, `${what} names node ${shortId(uri.node)}, but has a different key. ${JOIN_AGAIN}`);
  }
  checkAuthority(certificate, uri.cluster, what, trust, peer);
  checkTime(
    trust.caCertificate,
    `the certificate of cluster ${shortId(trust.clusterId)}'s authority`,
    "The cluster needs a new authority.",
    peer,
    nowMs,
  );
  checkTime(certificate, what, JOIN_AGAIN, peer, nowMs);
  if (trust.isRevoked(id)) {
    throw refused(
      peer,
      `node ${shortId(id)} (${certificate.name}) was revoked: all nodes of the cluster refuse it. ${JOIN_AGAIN}`,
    );
  }
  if (!trust.roots.vouchesFor(certificate, nowMs)) {
    const why = `${what} is signed by an authority that was demoted, and the node was not known as a member then.`;
    throw refused(peer, `${why} ${JOIN_AGAIN}`);
  }
  trust.roots.noteAccepted(id, certificate);
  return { id, name: certificate.name, certificate };
}

/** Parses a peer's certificate. Throws UNAUTHENTICATED if it is malformed. */
export function readOf(der: Uint8Array, what: string, peer: string): Certificate {
  const explain = (error: Error) => refused(peer, `${what} is not a Cell certificate: ${error.message}`, error);
  return orThrow(() => readCertificate(der), explain);
}

function checkAuthority(certificate: Certificate, cluster: NodeId, what: string, trust: Trust, peer: string): void {
  const { clusterId, roots } = trust;
  const { issuerKeyId } = certificate;
  const root = issuerOf(certificate);
  const issuer = issuerKeyId === undefined ? "nobody" : shortId(root);
  if (cluster !== clusterId) throw foreign(what, root === clusterId ? shortId(cluster) : issuer, trust, peer);
  const authority = roots.certificateOf(root);
  if (authority === undefined && !roots.list.isEmpty) {
    const why = `${what} is signed by key ${issuer}, which is not in this node's list of roots.`;
    throw refused(peer, `${why} If its authority was promoted a moment ago, try again. Otherwise: ${JOIN_AGAIN}`);
  }
  if (authority === undefined || Buffer.compare(issuerKeyId!, keyIdOf(authority.publicKey)) !== 0) {
    throw foreign(what, issuer, trust, peer);
  }
  const isSigned = Buffer.compare(certificate.issuer, authority.subject) === 0 &&
    verifyRaw(authority.publicKey, certificate.signed, certificate.signature);
  if (!isSigned) {
    const claimed = `cluster ${shortId(clusterId)}'s authority`;
    throw refused(peer, `${what} claims to be issued by ${claimed} and is not signed by it. Do not connect.`);
  }
}

/** Returns the error for a certificate of another cluster. */
export function foreign(what: string, cluster: string, trust: Trust, peer: string) {
  const found = `expected ${shortId(trust.clusterId)}, found ${cluster}`;
  const advice = "To bring that machine into this cluster, run cell join on it with a token of this one.";
  return refused(peer, `${what} is issued by the authority of another cluster: ${found}. ${advice}`);
}

/** A URI from a certificate, fit to be printed. */
export function quoted(uri: string | undefined): string {
  return uri === undefined ? "none" : JSON.stringify(uri);
}
