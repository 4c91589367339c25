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

/** How long an authority lasts. */
export const AUTHORITY_LIFETIME_MS = 3652 * DAY;
/** How long a node's certificate lasts. */
export const NODE_LIFETIME_MS = 90 * DAY;

/** A root's key, which makes machines members: the founder's, that of a promoted node, or a recovery key. */
export class Authority {
  readonly clusterId: NodeId;
  /** Of this key. The founder's is the cluster's id. */
  readonly id: RootId;
  /** SHA-256 of the founder's public key's DER form, 32 bytes: what a join token pins. */
  readonly fingerprint: Uint8Array;
  /** The founder's. */
  private readonly certificate: Certificate;

  /**
   * `certificatePem` is the founder's. `lineage` has the grants from this key up to the founder, as DER. Throws
   * INVALID_ARGUMENT when the first of them all is not for this key.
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
   * Makes a node a member: gives the PEM certificate for what `createNodeRequest` wrote, with this key's lineage behind
   * it. The caller has decided that the node may be one: by its token, or because it was one before. Throws INVALID_ARGUMENT
   * when the request is none or its sender has not the key.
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

  /** The grant that makes another key a root, below this one. */
  grant(content: GrantContent): Promise<Uint8Array> {
    return issueGrant(content, this.certificate, this.key);
  }

  /** This authority's vote against another one. */
  vote(target: RootId, nowMs: number): Uint8Array {
    return signVote(this.clusterId, this.key, target, nowMs);
  }

  /** Signs what `draftDemotion` gave for this authority. */
  demote(draft: DemotionDraft): Uint8Array {
    return signDemotion(this.clusterId, this.key, draft);
  }

  /** The signed word, for every node, that `node` is no member any more; `by` is the node at which it was decided. */
  revoke(node: NodeId, by: NodeId, nowMs: number): Uint8Array {
    return encodeRevocation({ node, by, revokedAtMs: nowMs }, this.key);
  }
}

/**
 * Founds a cluster: makes its key and the certificate that says so. With the key of a cluster it makes that one another
 * certificate. Loads the certificate library.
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
