import { createHash } from "node:crypto";
import { ByteReader, ByteWriter, CellError, KIB, setBounded } from "../../base/mod.ts";
import {
  type Grant,
  LIST_BYTES_MAX,
  type Refusal,
  type RootId,
  RootList,
  STATEMENTS_MAX,
} from "../root_key_rules/mod.ts";
import { type Certificate, readCertificate } from "./certificate_parser.ts";
import { type NodeId, nodeIdOf, nodeIdOfKeyId } from "./node_id.ts";
import { type KnownRoots, memberTagOf, readStatement, statementIdOf } from "./root_statement_signing.ts";

/** The maximum size of an encoded list of roots. */
export const ROOTS_BYTES_MAX = LIST_BYTES_MAX + 4 * STATEMENTS_MAX;
/** Reading a list stops after this many refused statements, because each costs a signature check. */
const REFUSALS_MAX = 64;
/** The maximum number of accepted node certificates that are remembered. It exceeds a cluster's member limit. */
const ACCEPTED_MAX = 12_000;

/** The fields of a node's certificate that identify the node and its issuing root. */
type Vouched = Pick<Certificate, "issuerKeyId" | "publicKey" | "name">;

/** The result of merging another node's list of root keys. */
export interface Merged {
  /**
   * The demoted root keys that appear to be still in use: they have signed statements that their demotions do not list.
   */
  readonly defiant: readonly RootId[];
  /** Why the list was not read to its end. */
  readonly fault: string | undefined;
}

/**
 * The cluster's list of root keys, as signed statements. Every process that verifies certificates has one. It verifies
 * all signatures, so its input may be untrusted. The rules are in `lib/net/root_key_rules`.
 */
export class SignedRootList implements KnownRoots {
  /** Called after the list has changed. */
  onChange: () => void = () => {};
  #list: RootList;
  readonly #certificates = new WeakMap<Grant, Certificate>();
  /** The accepted node certificates by root and node, least recently accepted first. */
  readonly #accepted = new Map<string, Vouched>();

  constructor(readonly founder: Certificate) {
    this.#list = new RootList(nodeIdOf(founder.publicKey));
  }

  /** The verified list. Callers must not modify it. */
  get list(): RootList {
    return this.#list;
  }

  certificateOf(root: RootId): Certificate | undefined {
    if (root === this.#list.founder) return this.founder;
    const [grant] = this.#list.lineage(root);
    return grant && this.#certificates.getOrInsertComputed(grant, () => readCertificate(grant.bytes));
  }

  /**
   * Whether a node's certificate has a valid issuer: a current authority, or a demoted one whose demotion lists this
   * node as still valid.
   */
  vouchesFor(certificate: Vouched, nowMs: number): boolean {
    const root = issuerOf(certificate);
    if (this.#list.isAuthority(root)) return true;
    return this.#list.vouches(root, memberTagOf(nodeIdOf(certificate.publicKey), certificate.name), nowMs);
  }

  /** Remembers that a node's certificate was accepted, for `takeOusted`. */
  noteAccepted(node: NodeId, { issuerKeyId, publicKey, name }: Vouched): void {
    const key = `${issuerOf({ issuerKeyId })} ${node}`;
    const accepted = { issuerKeyId: issuerKeyId?.slice(), publicKey: publicKey.slice(), name };
    setBounded(this.#accepted, key, accepted, ACCEPTED_MAX);
  }

  /**
   * Returns and forgets the nodes that were accepted earlier but would be refused now. The caller must close their
   * connections.
   */
  takeOusted(nowMs: number): NodeId[] {
    const ousted = [...this.#accepted].filter(([, certificate]) => !this.vouchesFor(certificate, nowMs));
    for (const [key] of ousted) this.#accepted.delete(key);
    return [...new Set(ousted.map(([, { publicKey }]) => nodeIdOf(publicKey)))];
  }

  /**
   * Adds a statement. Returns the reason if the rules refuse it. Throws INVALID_ARGUMENT if it is malformed or forged.
   */
  add(bytes: Uint8Array): Refusal | undefined {
    const statement = readStatement(Uint8Array.from(bytes), this);
    const refusal = statement === undefined ? "unknown root" : this.#list.add(statement);
    if (refusal === undefined) this.onChange();
    return refusal;
  }

  /** Adds the new statements from another node's encoded list. Stops at a malformed or forged statement. */
  merge(encoded: Uint8Array): Merged {
    const before = this.digest();
    const merged = this.#read(encoded);
    if (this.digest() !== before) this.onChange();
    return merged;
  }

  /** Replaces the list with one from a source that is trusted to be complete. Throws INVALID_ARGUMENT. */
  replace(encoded: Uint8Array): void {
    const list = this.#list;
    const before = this.digest();
    this.#list = new RootList(list.founder);
    const { fault } = this.#read(encoded);
    if (fault !== undefined) {
      this.#list = list;
      throw new CellError("INVALID_ARGUMENT", `reading the list of roots: ${fault}`);
    }
    if (this.digest() !== before) this.onChange();
  }

  /** Adds the grants in a peer's certificate chain, in which each certificate precedes its signer's. */
  learn(chain: readonly Uint8Array[]): void {
    const before = this.#list.roots().length;
    for (const der of chain.toReversed()) {
      try {
        const statement = readStatement(Uint8Array.from(der), this);
        if (statement?.kind === "grant") this.#list.add(statement);
      } catch {
        // Skip the chain's certificates that are not grants: those of the instance, the node and the founder.
      }
    }
    if (this.#list.roots().length > before) this.onChange();
  }

  /** Encodes the statements, each with a 4-byte length prefix. Empty while the founder is the only root. */
  encode(): Uint8Array {
    const writer = new ByteWriter(KIB);
    for (const { bytes } of this.#list.statements()) writer.block(bytes);
    return writer.finish();
  }

  /** Returns a hash of the statements that is independent of their order: 32 hex digits. */
  digest(): string {
    const ids = this.#list.statements().map(({ id }) => id).sort();
    return createHash("sha256").update(ids.join("")).digest("hex").slice(0, 32);
  }

  #read(encoded: Uint8Array): Merged {
    const known = new Set(this.#list.statements().map(({ id }) => id));
    const defiant = new Set<RootId>();
    const reader = new ByteReader(encoded);
    try {
      for (let count = 0, refusals = 0; reader.left > 0 && refusals < REFUSALS_MAX; count++) {
        if (count === STATEMENTS_MAX) return { defiant: [...defiant], fault: `it has more than ${count} statements` };
        const bytes = reader.block(LIST_BYTES_MAX, "a statement");
        if (known.has(statementIdOf(bytes))) continue;
        const statement = readStatement(Uint8Array.from(bytes), this);
        const refusal = statement && this.#list.add(statement);
        if (refusal !== undefined) refusals++;
        if (refusal === "demoted signer" && statement?.kind !== "vote") defiant.add(statement!.signer);
      }
      return { defiant: [...defiant], fault: undefined };
    } catch (error) {
      return { defiant: [...defiant], fault: (error as Error).message };
    }
  }
}

/** The id of the key that a certificate names as its issuer's; empty if it names none. */
export function issuerOf({ issuerKeyId }: Pick<Certificate, "issuerKeyId">): RootId {
  return issuerKeyId === undefined ? "" : nodeIdOfKeyId(issuerKeyId);
}
