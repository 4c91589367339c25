import { CellError } from "../../../base/mod.ts";
import type { NodeIdentity } from "../../../net/identity/mod.ts";
import { encodeRecord, type NodeFacts, type NodeRecord } from "./node_record.ts";

/** Holds and signs the record in which this node describes itself. */
export class LocalNodeRecord {
  /** The encoded record that was signed last. */
  record: Uint8Array = new Uint8Array(0);

  constructor(public identity: NodeIdentity, public facts: NodeFacts) {}

  /** Signs a record at an incarnation. */
  sign(incarnation: number): Uint8Array {
    this.record = encodeRecord(this.facts, incarnation, this.identity);
    return this.record;
  }

  /**
   * Sets the content of the next record. Throws INVALID_ARGUMENT, and changes nothing, if other nodes would reject it.
   */
  change(facts: Partial<NodeFacts>, identity: NodeIdentity = this.identity): void {
    const { nodeId, clusterId } = this.identity;
    if (identity.nodeId !== nodeId || identity.clusterId !== clusterId) {
      throw new CellError(
        "INVALID_ARGUMENT",
        `describing node ${nodeId}: the identity is that of node ${identity.nodeId}`,
      );
    }
    const described = { ...this.facts, ...facts };
    encodeRecord(described, Number.MAX_SAFE_INTEGER, identity);
    this.facts = described;
    this.identity = identity;
  }

  /** Returns this node's record in decoded form, as `NodeRecordVerifier` does for other nodes. */
  at(incarnation: number): NodeRecord {
    const { nodeId, name, publicKey, certificate } = this.identity;
    return { ...this.facts, nodeId, name, publicKey, certificate: certificate.der, incarnation };
  }
}
