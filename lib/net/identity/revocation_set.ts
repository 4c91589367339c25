import { CellError, MINUTE } from "../../base/mod.ts";
import type { RootId } from "../root_key_rules/mod.ts";
import { type NodeId, nodeIdOf } from "./node_id.ts";
import { NODE_LIFETIME_MS } from "./authority.ts";
import { claimedDecider, readRevocation, type Revocation, REVOCATION_BYTES } from "./revocation.ts";
import type { SignedRootList } from "./signed_root_list.ts";

/** The maximum number of revocations that a cluster keeps. */
export const REVOCATIONS_MAX = 1024;
/**
 * How long a revocation is kept: until the node's last certificate has expired, plus a day for clock skew and delays.
 */
export const REVOCATION_LIFETIME_MS = NODE_LIFETIME_MS + 24 * 60 * MINUTE;

interface Entry extends Revocation {
  readonly bytes: Uint8Array;
  readonly signer: RootId;
}

/**
 * The set of revoked nodes. The sets on all nodes converge, in whatever order revocations arrive: the latest revocation
 * of a node wins, the oldest are dropped if there are too many, and expired ones are removed.
 *
 * Only authorities can revoke. An accepted revocation stays when its signer is demoted, and an authority then signs it
 * again (`orphans`).
 */
export class RevocationSet {
  private entries = new Map<NodeId, Entry>();

  /** `signers` is the list of roots, or the public key of the only one. */
  constructor(private readonly signers: SignedRootList | Uint8Array) {}

  get size(): number {
    return this.entries.size;
  }

  has(node: NodeId): boolean {
    return this.entries.has(node);
  }

  /** Returns a node's signed revocation, for `merge` on another node. */
  bytesOf(node: NodeId): Uint8Array | undefined {
    return this.entries.get(node)?.bytes;
  }

  /** The revoked nodes, in no order. */
  nodes(): NodeId[] {
    return [...this.entries.keys()];
  }

  get(node: NodeId): Revocation | undefined {
    return this.entries.get(node);
  }

  /** Reads a revocation; undefined unless an authority has signed it. */
  read(bytes: Uint8Array): Revocation | undefined {
    const found = this.verify(bytes);
    return found !== undefined && this.isAuthority(found.signer) ? found.revocation : undefined;
  }

  /**
   * Returns the revocations whose signers are no longer authorities. Other nodes accept them only after a current
   * authority has signed them again.
   */
  orphans(): Revocation[] {
    return [...this.entries.values()].filter(({ signer }) => !this.isAuthority(signer));
  }

  /** Drops the revocations signed by roots whose grants have become void. Returns whether there were any. */
  dropVoid(): boolean {
    const { signers, size } = this;
    if (signers instanceof Uint8Array) return false;
    for (const [node, { signer }] of this.entries) if (!signers.list.isRoot(signer)) this.entries.delete(node);
    return this.size < size;
  }

  /** Loads the revocations that this node has stored, even if their signers have since been demoted. */
  restore(bytes: Uint8Array, nowMs: number): void {
    this.take(bytes, nowMs, "stored");
  }

  /**
   * Merges the output of `encode`, or a single revocation, and returns the new revocations. Truncated and expired
   * entries are skipped. Stops at the first entry that no root has signed, or after REVOCATIONS_MAX entries.
   */
  merge(bytes: Uint8Array, nowMs: number): Revocation[] {
    return this.take(bytes, nowMs, "heard");
  }

  private take(bytes: Uint8Array, nowMs: number, source: "heard" | "stored"): Revocation[] {
    const added: Revocation[] = [];
    const end = Math.min(bytes.length, REVOCATIONS_MAX * REVOCATION_BYTES);
    for (let offset = 0; offset + REVOCATION_BYTES <= end; offset += REVOCATION_BYTES) {
      const slice = Uint8Array.from(bytes.subarray(offset, offset + REVOCATION_BYTES));
      if (this.isKnown(slice)) continue;
      const found = this.verify(slice);
      if (found === undefined && source === "heard") break;
      if (found === undefined || (source === "heard" && !this.isAuthority(found.signer))) continue;
      const { revocation, signer } = found;
      if (isOver(revocation, nowMs)) continue;
      const entry = { ...revocation, bytes: slice, signer };
      const known = this.entries.get(entry.node);
      if (known !== undefined && compare(entry, known) <= 0) continue;
      this.entries.set(entry.node, entry);
      if (this.entries.size > REVOCATIONS_MAX) this.dropEarliest();
      if (this.entries.get(entry.node) === entry) added.push(revocation);
    }
    return added;
  }

  /** Adds a revocation issued on this node. Throws RESOURCE_EXHAUSTED if that would evict an earlier one. */
  add(bytes: Uint8Array, nowMs: number): void {
    this.prune(nowMs);
    if (this.entries.size >= REVOCATIONS_MAX && !this.has(this.read(bytes)?.node ?? "")) {
      throw new CellError(
        "RESOURCE_EXHAUSTED",
        `revoking one more node: ${REVOCATIONS_MAX} are revoked already. Each is forgotten when its certificate has ` +
          "expired; to be rid of all at once, found a new cluster.",
      );
    }
    this.merge(bytes, nowMs);
  }

  /** Forgets what is older than REVOCATION_LIFETIME_MS. */
  prune(nowMs: number): void {
    for (const [node, entry] of this.entries) if (isOver(entry, nowMs)) this.entries.delete(node);
  }

  /** Encodes the set, for `merge` on another node or for a file. Equal sets give equal bytes. */
  encode(): Uint8Array {
    return Buffer.concat([...this.entries.values()].sort(compare).map(({ bytes }) => bytes));
  }

  /** Verifies a revocation. It names no key, so all roots are tried, starting with those of the revoking node. */
  private verify(bytes: Uint8Array): { readonly revocation: Revocation; readonly signer: RootId } | undefined {
    for (const key of this.keysFor(claimedDecider(bytes))) {
      const revocation = readRevocation(bytes, key);
      if (revocation !== undefined) return { revocation, signer: nodeIdOf(key) };
    }
    return undefined;
  }

  private keysFor(decider: NodeId): Uint8Array[] {
    const { signers } = this;
    if (signers instanceof Uint8Array) return [signers];
    const isThere = (root: RootId) => Number(signers.list.nodeOf(root) === decider);
    const roots = signers.list.roots().sort((one, other) => isThere(other) - isThere(one));
    return roots.map((root) => signers.certificateOf(root)!.publicKey);
  }

  private isAuthority(root: RootId): boolean {
    return this.signers instanceof Uint8Array || this.signers.list.isAuthority(root);
  }

  /** Whether the set already has exactly these bytes, so that their signature need not be verified again. */
  private isKnown(bytes: Uint8Array): boolean {
    const node = Buffer.from(bytes.buffer, bytes.byteOffset, 16).toString("hex");
    const known = this.entries.get(node);
    return known !== undefined && Buffer.compare(known.bytes, bytes) === 0;
  }

  private dropEarliest(): void {
    const [earliest] = [...this.entries.values()].sort(compare);
    if (earliest !== undefined) this.entries.delete(earliest.node);
  }
}

function isOver({ revokedAtMs }: Revocation, nowMs: number): boolean {
  return revokedAtMs + REVOCATION_LIFETIME_MS < nowMs;
}

/** Orders revocations by time and then by bytes, so that all nodes keep the same ones. */
function compare(one: Entry, other: Entry): number {
  return one.revokedAtMs - other.revokedAtMs || Buffer.compare(one.bytes, other.bytes);
}
