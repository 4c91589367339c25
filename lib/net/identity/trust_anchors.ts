import { createHash, timingSafeEqual } from "node:crypto";
import { attempting, CellError } from "../../base/mod.ts";
import { type Certificate, readCertificate } from "./certificate_parser.ts";
import { KeyUse } from "./certificate_extension_parser.ts";
import { publicKeyInfo, verifyRaw } from "./key_pair.ts";
import { type NodeId, nodeIdOf, shortId } from "./node_id.ts";
import { readPem } from "./pem.ts";
import { SignedRootList } from "./signed_root_list.ts";

/** The trust anchors for verifying peers: the cluster's authorities, and its revoked nodes. */
export interface Trust {
  /** The id of the authority's key. */
  readonly clusterId: NodeId;
  /** The founder's certificate. */
  readonly caCertificate: Certificate;
  /** The keys that may certify nodes. Initially only the founder's key. */
  readonly roots: SignedRootList;
  isRevoked(node: NodeId): boolean;
}

/** Creates the `Trust` for a cluster. Throws INVALID_ARGUMENT if `authorityPem` is not an authority's certificate. */
export function createTrust(authorityPem: string, isRevoked: (node: NodeId) => boolean = () => false): Trust {
  const [authority, ...more] = readPem(authorityPem, "CERTIFICATE");
  if (authority === undefined || more.length > 0) {
    throw unusable(`expected one, found ${more.length + (authority ? 1 : 0)}`);
  }
  return trustIn(readAuthority(authority), isRevoked);
}

/**
 * Creates a `Trust` from an untrusted CA certificate, after checking it against the fingerprint in a join token. Throws
 * UNAUTHENTICATED if they do not match.
 */
export function createPinnedTrust(authorityDer: Uint8Array, fingerprint: Uint8Array): Trust {
  const authority = attempting(
    "checking the cluster's authority",
    "UNAUTHENTICATED",
    () => readAuthority(authorityDer),
  );
  const found = fingerprintOf(authority.publicKey);
  if (found.length !== fingerprint.length || !timingSafeEqual(found, fingerprint)) {
    const cluster = shortId(nodeIdOf(authority.publicKey));
    throw new CellError(
      "UNAUTHENTICATED",
      `checking the cluster's authority: the token is for another one than cluster ${cluster}, which ` +
        "answered. Take a token of the cluster to join; if it is the right one, the connection may be intercepted: do not join.",
    );
  }
  return trustIn(authority, () => false);
}

/** The SHA-256 of the public key in its DER form, as a token carries it. */
export function fingerprintOf(authorityPublicKey: Uint8Array): Uint8Array {
  return createHash("sha256").update(publicKeyInfo(authorityPublicKey)).digest();
}

function trustIn(authority: Certificate, isRevoked: (node: NodeId) => boolean): Trust {
  return {
    clusterId: nodeIdOf(authority.publicKey),
    caCertificate: authority,
    roots: new SignedRootList(authority),
    isRevoked,
  };
}

/** Reads a certificate that must be an authority's own. Throws INVALID_ARGUMENT. */
function readAuthority(der: Uint8Array): Certificate {
  const authority = readCertificate(der);
  const { isIssuer, pathLength, keyUse } = authority;
  if (!isIssuer || pathLength === 0 || (keyUse & KeyUse.CERTIFICATE_SIGN) === 0) {
    throw unusable("it may not vouch for nodes");
  }
  const isSelfSigned = Buffer.compare(authority.issuer, authority.subject) === 0 &&
    verifyRaw(authority.publicKey, authority.signed, authority.signature);
  if (!isSelfSigned) throw unusable("it is not signed by itself");
  return authority;
}

function unusable(why: string): CellError {
  return new CellError("INVALID_ARGUMENT", `reading the authority's certificate: ${why}`);
}
