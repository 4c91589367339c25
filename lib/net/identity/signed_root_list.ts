import { createHash } from "node:crypto";
import { ByteReader, ByteWriter, CellError, KIB } from "../../base/mod.ts";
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

/** No encoded list is longer. */
export const ROOTS_BYTES_MAX = LIST_BYTES_MAX + 4 * STATEMENTS_MAX;
/** A list is not read beyond so many statements that the rules refuse: each costs a signature. */
const REFUSALS_MAX = 64;
/** Nodes whose certificates are remembered as accepted: more than a cluster has members. */
const ACCEPTED_MAX = 12_000;

/** The parts of a node's certificate that say which root vouches for whom. */
type Vouched = Pick<Certificate, "issuerKeyId" | "publicKey" | "name">;

/** The outcome of reading another node's list. */
export interface Merged {
  /** Demoted roots that have signed statements which their demotions do not cite. */
  readonly defiant: readonly RootId[];
  /** Why the list was not read to its end. */
  readonly fault: string | undefined;
}

/**
 * The list of roots with its signatures: every process that checks certificates has one. It takes only what is signed, so
 * its input may come from anybody. The rules are in `lib/net/root_key_rules`.
 */
export class SignedRootList implements KnownRoots {
  /** Called after the list has changed. */
  onChange: () => void = () => {};
  #list: RootList;
  readonly #certificates = new WeakMap<Grant, Certificate>();
  /** By root and node, the one that was accepted least recently first. */
  readonly #accepted = new Map<string, Vouched>();

  constructor(readonly founder: Certificate) {
    this.#list = new RootList(nodeIdOf(founder.publicKey));
  }

  /** To be read only. */
  get list(): RootList {
    return this.#list;
  }

  certificateOf(root: RootId): Certificate | undefined {
    if (root === this.#list.founder) return this.founder;
    const [grant] = this.#list.lineage(root);
    if (grant === undefined) return undefined;
    const certificate = this.#certificates.get(grant) ?? readCertificate(grant.bytes);
    this.#certificates.set(grant, certificate);
    return certificate;
  }

  /** Whether the root that signed a node's certificate is an authority, or was demoted with that node among its members. */
  vouchesFor(certificate: Vouched, nowMs: number): boolean {
    const root = issuerOf(certificate);
    if (this.#list.isAuthority(root)) return true;
    return this.#list.vouches(root, memberTagOf(nodeIdOf(certificate.publicKey), certificate.name), nowMs);
  }

  /** Remembers that a node's certificate was accepted, for `takeOusted`. */
  noteAccepted(node: NodeId, { issuerKeyId, publicKey, name }: Vouched): void {
    const key = `${issuerOf({ issuerKeyId })} ${node}`;
    this.#accepted.delete(key);
    const [oldest] = this.#accepted.keys();
    if (this.#accepted.size >= ACCEPTED_MAX && oldest !== undefined) this.#accepted.delete(oldest);
    this.#accepted.set(key, { issuerKeyId: issuerKeyId?.slice(), publicKey: publicKey.slice(), name });
  }

  /** The nodes that were accepted and would be refused now. Their connections have to end. Each is told once. */
  takeOusted(nowMs: number): NodeId[] {
    const ousted = [...this.#accepted].filter(([, certificate]) => !this.vouchesFor(certificate, nowMs));
    for (const [key] of ousted) this.#accepted.delete(key);
    return [...new Set(ousted.map(([, { publicKey }]) => nodeIdOf(publicKey)))];
  }

  /** Takes one statement. Undefined when it was taken. Throws INVALID_ARGUMENT if it is malformed or forged. */
  add(bytes: Uint8Array): Refusal | undefined {
    const statement = readStatement(Uint8Array.from(bytes), this);
    const refusal = statement === undefined ? "unknown root" : this.#list.add(statement);
    if (refusal === undefined) this.onChange();
    return refusal;
  }

  /** Takes the new statements in what `encode` gave on another node. Nothing is read behind a malformed or forged statement. */
  merge(encoded: Uint8Array): Merged {
    const before = this.digest();
    const merged = this.#read(encoded);
    if (this.digest() !== before) this.onChange();
    return merged;
  }

  /** Forgets the list and takes another, from a source that is trusted to be complete. Throws INVALID_ARGUMENT. */
  replace(encoded: Uint8Array): void {
    const [list, before] = [this.#list, this.digest()];
    this.#list = new RootList(list.founder);
    const { fault } = this.#read(encoded);
    if (fault !== undefined) {
      this.#list = list;
      throw new CellError("INVALID_ARGUMENT", `reading the list of roots: ${fault}`);
    }
    if (this.digest() !== before) this.onChange();
  }

  /** Takes the grants among the certificates that a peer has shown behind its own, each before its signer's. */
  learn(chain: readonly Uint8Array[]): void {
    const before = this.#list.roots().length;
    for (const der of chain.toReversed()) {
      try {
        const statement = readStatement(Uint8Array.from(der), this);
        if (statement?.kind === "grant") this.#list.add(statement);
      } catch {
        // A chain also has the certificates of an instance, a node and the founder.
      }
    }
    if (this.#list.roots().length > before) this.onChange();
  }

  /** The statements, each behind its length (4). Empty while the founder is the only root. */
  encode(): Uint8Array {
    const writer = new ByteWriter(KIB);
    for (const { bytes } of this.#list.statements()) writer.block(bytes);
    return writer.finish();
  }

  /** The same for lists with the same statements, in any order: 32 hex digits. */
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
