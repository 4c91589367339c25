import { assert, CellError, DAY } from "../../base/mod.ts";
import type { DemotionDraft, RootId } from "../root_key_rules/mod.ts";
import { type Certificate, readCertificate } from "./certificate_parser.ts";
import { type GrantContent, issueGrant } from "./root_grant_certificate.ts";
import { formatNodeUri } from "./identity_uri.ts";
import { issueCertificate } from "./issue_certificate.ts";
import { createKeyPair, type KeyPair } from "./key_pair.ts";
import { assertNodeName } from "./node_name.ts";
import { type NodeId, nodeIdOf } from "./node_id.ts";
import { readNodeRequest } from "./node_signing_request.ts";
import { formatPem } from "./pem.ts";
import { CLOCK_TOLERANCE_MS } from "./identity_refusal.ts";
import { encodeRevocation } from "./revocation.ts";
import { signDemotion, signVote } from "./root_statement_signing.ts";
import { createTrust, fingerprintOf } from "./trust_anchors.ts";

/** The validity period of an authority's certificate. */
export const AUTHORITY_LIFETIME_MS = 3652 * DAY;
/** How long a node's certificate lasts. */
export const NODE_LIFETIME_MS = 90 * DAY;

/**
 * A certificate authority, which admits machines to the cluster. Its key is a root: the founder's key, a promoted
 * node's, or a recovery key.
 */
export class Authority {
  readonly clusterId: NodeId;
  /** The id of this authority's key. For the founder, it equals the cluster's id. */
  readonly id: RootId;
  /** The SHA-256 of the founder's public key in DER form, 32 bytes. A join token pins it. */
  readonly fingerprint: Uint8Array;
  /** The founder's CA certificate. */
  private readonly certificate: Certificate;

  /**
   * `certificatePem` is the founder's certificate. `lineage` has the grants from this key up to the founder, as DER.
   * Throws INVALID_ARGUMENT if the first certificate of that chain is not for this key.
   */
  constructor(
    readonly key: KeyPair,
    readonly certificatePem: string,
    private readonly lineage: readonly Uint8Array[] = [],
  ) {
    this.certificate = createTrust(certificatePem).caCertificate;
    const own = lineage[0] === undefined ? this.certificate : readCertificate(lineage[0]);
    if (Buffer.compare(own.publicKey, key.publicKey) !== 0) {
      throw new CellError("INVALID_ARGUMENT", "reading the authority: its certificate is not for its key");
    }
    this.id = nodeIdOf(key.publicKey);
    this.clusterId = nodeIdOf(this.certificate.publicKey);
    this.fingerprint = fingerprintOf(this.certificate.publicKey);
  }

  /**
   * Issues a node certificate for a request from `createNodeRequest`. The PEM includes this key's chain of grants. The
   * caller must have authorized the node, by its token or as an existing member. Throws INVALID_ARGUMENT if the request
   * is malformed or does not prove possession of the key.
   */
  async issueNode(
    request: Uint8Array,
    nowMs: number,
  ): Promise<{ readonly id: NodeId; readonly certificatePem: string }> {
    const { publicKey, name } = readNodeRequest(request);
    assertNodeName(name);
    const id = nodeIdOf(publicKey);
    if (id === this.clusterId || id === this.id) {
      throw new CellError(
        "INVALID_ARGUMENT",
        "admitting a node: it uses the authority's own key; a node needs another one",
      );
    }
    const certificate = await issueCertificate({
      name,
      publicKey,
      notBeforeMs: nowMs - CLOCK_TOLERANCE_MS,
      notAfterMs: Math.min(nowMs + NODE_LIFETIME_MS, this.certificate.notAfterMs),
      pathLength: 0,
      uri: formatNodeUri(this.clusterId, id),
    }, { name: this.certificate.name, key: this.key });
    const chain = [certificate.der, ...this.lineage];
    return { id, certificatePem: chain.map((der) => formatPem("CERTIFICATE", der)).join("") };
  }

  /** Issues a grant: the certificate that makes another key an authority below this one. */
  grant(content: GrantContent): Promise<Uint8Array> {
    return issueGrant(content, this.certificate, this.key);
  }

  /** Signs this authority's vote to demote the authority `target`. */
  vote(target: RootId, nowMs: number): Uint8Array {
    return signVote(this.clusterId, this.key, target, nowMs);
  }

  /** Signs a demotion that `draftDemotion` has drafted for this authority. */
  demote(draft: DemotionDraft): Uint8Array {
    return signDemotion(this.clusterId, this.key, draft);
  }

  /**
   * Signs a revocation, which tells all nodes that `node` is no longer a member. `by` is the node on which it was
   * requested.
   */
  revoke(node: NodeId, by: NodeId, nowMs: number): Uint8Array {
    return encodeRevocation({ node, by, revokedAtMs: nowMs }, this.key);
  }
}

/**
 * Founds a cluster: creates its CA key and self-signed certificate. Given an existing cluster's key, it issues a new
 * certificate for that cluster. Loads the certificate library.
 */
export async function createAuthority(
  nowMs: number,
  key = createKeyPair(),
  notBeforeMs = nowMs - CLOCK_TOLERANCE_MS,
): Promise<Authority> {
  const name = `cell cluster ${nodeIdOf(key.publicKey)}`;
  const { der } = await issueCertificate({
    name,
    publicKey: key.publicKey,
    notBeforeMs,
    notAfterMs: nowMs + AUTHORITY_LIFETIME_MS,
    pathLength: 1,
  }, { name, key });
  assert(readCertificate(der).name === name, "an authority is called as it was named");
  return new Authority(key, formatPem("CERTIFICATE", der));
}
