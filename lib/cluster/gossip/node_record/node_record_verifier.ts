import { ByteReader, MalformedError, setBounded } from "../../../base/mod.ts";
import {
  type Certificate,
  CLOCK_TOLERANCE_MS,
  type NodeId,
  nodeIdOf,
  type Trust,
  verifyNode,
  verifyNodeSignature,
} from "../../../net/identity/mod.ts";
import { decodeRecord, type NodeRecord } from "./node_record.ts";

/** The maximum number of cached records and verified certificates, which exceeds any cluster's size. */
export const RECORDS_KEPT_MAX = 12_000;

interface KnownNode {
  readonly certificate: Certificate;
  /** The record as received, and decoded. */
  readonly bytes: Uint8Array;
  readonly record: NodeRecord;
}

/**
 * Decodes and verifies node records, and caches the results: a signature check costs 60 us, and the same record arrives
 * many times. Expiry, revocations and roots can change, so they are checked every time.
 */
export class NodeRecordVerifier {
  /** The cached nodes, least recently changed first. */
  readonly #nodes = new Map<NodeId, KnownNode>();
  /** Why the last record was refused, for a log line. */
  lastRefusal: string | undefined;

  constructor(private readonly trust: Trust, private readonly recordsMax = RECORDS_KEPT_MAX) {}

  get size(): number {
    return this.#nodes.size;
  }

  /**
   * Decodes and verifies a record of node `id`. Returns undefined, and sets `lastRefusal`, if it is malformed, forged,
   * expired, revoked, or from another node or cluster.
   */
  read(id: NodeId, bytes: Uint8Array, nowMs: number): NodeRecord | undefined {
    try {
      return this.#read(id, bytes, nowMs);
    } catch (error) {
      this.lastRefusal = (error as Error).message;
      return undefined;
    }
  }

  /** The newest record that was read of a node. */
  of(id: NodeId): NodeRecord | undefined {
    return this.#nodes.get(id)?.record;
  }

  /** Reports whether node `id` signed `bytes`; false if no record of that node has been read. */
  isSignedBy(id: NodeId, bytes: Uint8Array, signature: Uint8Array): boolean {
    const known = this.#nodes.get(id);
    return known !== undefined && verifyNodeSignature(known.certificate.publicKey, bytes, signature);
  }

  forget(id: NodeId): void {
    this.#nodes.delete(id);
  }

  #read(id: NodeId, bytes: Uint8Array, nowMs: number): NodeRecord {
    const known = this.#nodes.get(id);
    if (known !== undefined && Buffer.compare(known.bytes, bytes) === 0) {
      if (!this.#isStillGood(known, nowMs)) verifyNode(known.certificate.der, this.trust, nowMs, `node ${id}`);
      return known.record;
    }
    const { certificate: der, facts, incarnation, signed, signature } = decodeRecord(new ByteReader(bytes), bytes);
    const certificate =
      known !== undefined && Buffer.compare(known.certificate.der, der) === 0 && this.#isStillGood(known, nowMs)
        ? known.certificate
        : verifyNode(der, this.trust, nowMs, `the node at ${facts.addresses[0]}`).certificate;
    if (nodeIdOf(certificate.publicKey) !== id) throw new MalformedError(`the record of node ${id} is another node's`);
    if (!verifyNodeSignature(certificate.publicKey, signed, signature)) {
      throw new MalformedError(`the record of node ${id} is not signed with its key`);
    }
    const { name, publicKey } = certificate;
    const record = { ...facts, nodeId: id, name, publicKey, certificate: certificate.der, incarnation };
    if (known === undefined || incarnation >= known.record.incarnation) {
      this.#keep({ certificate, bytes: Uint8Array.from(bytes), record });
    }
    return record;
  }

  /** Reports whether a previously verified certificate is still valid. */
  #isStillGood({ certificate, record }: KnownNode, nowMs: number): boolean {
    const { notBeforeMs, notAfterMs } = certificate;
    const isInTime = nowMs >= notBeforeMs - CLOCK_TOLERANCE_MS && nowMs <= notAfterMs + CLOCK_TOLERANCE_MS;
    return isInTime && !this.trust.isRevoked(record.nodeId) && this.trust.roots.vouchesFor(certificate, nowMs);
  }

  #keep(node: KnownNode): void {
    const { nodeId } = node.record;
    setBounded(this.#nodes, nodeId, node, this.recordsMax);
  }
}
