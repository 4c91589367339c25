import { CellError, MINUTE } from "../../base/mod.ts";
import { type Certificate, readCertificate } from "./certificate_parser.ts";
import { formatIdentity } from "./identity_uri.ts";
import { issueCertificate } from "./issue_certificate.ts";
import { type KeyPair, signRaw, verifyRaw } from "./key_pair.ts";
import type { NodeId } from "./node_id.ts";
import { formatPem, readPem } from "./pem.ts";
import { CLOCK_TOLERANCE_MS, JOIN_AGAIN_HERE } from "./identity_refusal.ts";
import { createTrust, type Trust } from "./trust_anchors.ts";
import { verifyNode } from "./verify_node_certificate.ts";

/** How long an instance's certificate lasts; its agent renews it after half of that. */
export const INSTANCE_LIFETIME_MS = 60 * MINUTE;

/**
 * The prefix of all data that a node signs, so that the signature is never valid for a certificate or a TLS handshake.
 */
const SIGNED_LABEL = Buffer.from("cell node signature 1\0");

/** The certificate chain that a node has issued to an instance. */
export interface IssuedInstance {
  /** The certificate chain: the instance's, its node's, then the grants of the node's authority. */
  readonly chainPem: string;
  readonly notAfterMs: number;
}

/** This machine's identity in its cluster. It holds the node's private key, so only the node agent has it. */
export class NodeIdentity {
  readonly clusterId: NodeId;
  readonly nodeId: NodeId;
  /** The node's human-readable name. */
  readonly name: string;
  /** The expiry time of the node's certificate. It is renewed before then. */
  readonly notAfterMs: number;
  readonly certificate: Certificate;
  /**
   * The intermediate certificates (grants) from the key that signed this node's certificate up to the cluster's
   * founder, as DER. Empty if the founder signed it.
   */
  readonly lineage: readonly Uint8Array[];
  /**
   * The trust for this node's own chain: the founder and the lineage, without revocations. Use the network's trust to
   * verify other nodes.
   */
  readonly trust: Trust;

  /**
   * `certificatePem` has the node's certificate, then its lineage.
   *
   * Throws INVALID_ARGUMENT if the certificates do not match the key, and UNAUTHENTICATED if they do not form a valid
   * chain. An expired certificate is accepted; the caller must handle that.
   */
  constructor(readonly key: KeyPair, readonly certificatePem: string, readonly authorityPem: string) {
    this.trust = createTrust(authorityPem);
    const [der, ...lineage] = readPem(certificatePem, "CERTIFICATE");
    this.trust.roots.learn(lineage);
    if (der === undefined || this.trust.roots.list.roots().length !== 1 + lineage.length) {
      throw new CellError(
        "INVALID_ARGUMENT",
        "reading a node's certificate: expected one in PEM, and grants behind it",
      );
    }
    this.lineage = lineage;
    // Verify as a peer would, but at the certificate's start time, so that expiry is ignored.
    const { id, name, certificate } = verifyNode(der, this.trust, readCertificate(der).notBeforeMs, "this node");
    if (Buffer.compare(certificate.publicKey, key.publicKey) !== 0) {
      throw new CellError("INVALID_ARGUMENT", `reading the certificate of node ${id}: it is not for this node's key`);
    }
    this.clusterId = this.trust.clusterId;
    this.nodeId = id;
    this.name = name;
    this.notAfterMs = certificate.notAfterMs;
    this.certificate = certificate;
  }

  /** The node's raw public key, 32 bytes. */
  get publicKey(): Uint8Array {
    return this.key.publicKey;
  }

  /** Signs something as this node, for `verifyNodeSignature`: 64 bytes. */
  sign(bytes: Uint8Array): Uint8Array {
    return signRaw(this.key, Buffer.concat([SIGNED_LABEL, bytes]));
  }

  /**
   * Issues a certificate to an instance on this node. It is valid for INSTANCE_LIFETIME_MS, but no longer than the
   * node's own. Throws INVALID_ARGUMENT for invalid names, and FAILED_PRECONDITION if the node's certificate has
   * expired.
   */
  async issueInstance(instance: InstanceToCertify, nowMs: number): Promise<IssuedInstance> {
    if (nowMs >= this.notAfterMs) {
      const why = `this node's own certificate expired at ${new Date(this.notAfterMs).toISOString()}`;
      throw new CellError("FAILED_PRECONDITION", `certifying ${instance.instance}: ${why}. ${JOIN_AGAIN_HERE}`);
    }
    const { publicKey, service, confinedTo } = instance;
    const notAfterMs = Math.min(nowMs + INSTANCE_LIFETIME_MS, this.notAfterMs);
    const { der } = await issueCertificate({
      name: service,
      publicKey,
      notBeforeMs: nowMs - CLOCK_TOLERANCE_MS,
      notAfterMs,
      pathLength: undefined,
      uri: formatIdentity({
        cluster: this.clusterId,
        node: this.nodeId,
        service,
        instance: instance.instance,
        confinedTo,
      }),
      nodeCertificate: this.certificate.der,
    }, { name: this.certificate.name, key: this.key });
    const chain = [der, this.certificate.der, ...this.lineage];
    return { chainPem: chain.map((one) => formatPem("CERTIFICATE", one)).join(""), notAfterMs };
  }
}

/** The instance that a certificate is for, and its raw public key. */
export interface InstanceToCertify {
  readonly publicKey: Uint8Array;
  readonly service: string;
  readonly instance: string;
  /** See `Identity`. */
  readonly confinedTo?: string | undefined;
}

/** Whether the node with this raw public key signed `bytes` by `NodeIdentity.sign`. */
export function verifyNodeSignature(publicKey: Uint8Array, bytes: Uint8Array, signature: Uint8Array): boolean {
  return verifyRaw(publicKey, Buffer.concat([SIGNED_LABEL, bytes]), signature);
}
