import { CellError, MINUTE } from "../../base/mod.ts";
import type { RootId } from "../root_key_rules/mod.ts";
import { type NodeId, nodeIdOf } from "./node_id.ts";
import { NODE_LIFETIME_MS } from "./authority.ts";
import { claimedDecider, readRevocation, type Revocation, REVOCATION_BYTES } from "./revocation.ts";
import type { SignedRootList } from "./signed_root_list.ts";

/** A cluster remembers no more revoked nodes at a time. */
export const REVOCATIONS_MAX = 1024;
/** After this, with a day for clocks and delays, the last certificate of a revoked node has expired by itself. */
export const REVOCATION_LIFETIME_MS = NODE_LIFETIME_MS + 24 * 60 * MINUTE;

interface Entry extends Revocation {
  readonly bytes: Uint8Array;
  readonly signer: RootId;
}

/**
 * Which nodes are revoked. The sets of all nodes become the same, in whatever order they hear of revocations: of one node
 * the latest revocation counts, of too many the latest are kept, and what nobody needs any more is dropped by its age.
 *
 * Only authorities revoke. A revocation that was taken stays when its signer is demoted, and an authority signs it anew
 * (`orphans`).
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

  /** The revocation of one node as the authority signed it, for `merge` on another. */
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

  /** The revocations whose signers were demoted. Other nodes take them only when an authority has signed them anew. */
  orphans(): Revocation[] {
    return [...this.entries.values()].filter(({ signer }) => !this.isAuthority(signer));
  }

  /** Forgets the revocations of roots whose grants have become void. Gives whether there were any. */
  dropVoid(): boolean {
    const { signers, size } = this;
    if (signers instanceof Uint8Array) return false;
    for (const [node, { signer }] of this.entries) if (!signers.list.isRoot(signer)) this.entries.delete(node);
    return this.size < size;
  }

  /** Takes back what this node has stored itself, also where the signer has been demoted since. */
  restore(bytes: Uint8Array, nowMs: number): void {
    this.take(bytes, nowMs, "stored");
  }

  /**
   * Takes over what is new in the bytes that `encode` gave, or of one revocation, and gives it. What is cut off or too old
   * is passed over. Nothing is looked at behind what no root has signed, nor more than REVOCATIONS_MAX at a time.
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

  /** Adds what this node itself has decided. Throws RESOURCE_EXHAUSTED when an earlier one would be dropped for it. */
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

  /** All of it, for `merge` on another node and for a file: the same bytes for the same set. */
  encode(): Uint8Array {
    return Buffer.concat([...this.entries.values()].sort(compare).map(({ bytes }) => bytes));
  }

  /** A revocation names no key, so all roots are tried: first those of the node where it was decided. */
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

  /** Spares the check of a signature that was checked before. */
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

/** The order by which the latest are kept: time, then the bytes, so that all nodes keep the same. */
function compare(one: Entry, other: Entry): number {
  return one.revokedAtMs - other.revokedAtMs || Buffer.compare(one.bytes, other.bytes);
}
