import { MIB, MINUTE } from "../../base/mod.ts";
import {
  type Demotion,
  type Grant,
  isFresh,
  majorityOf,
  type RootId,
  type Statement,
  type Vote,
} from "./statement_types.ts";

/** The maximum number of root keys (keys that certify nodes) in a cluster's lifetime, including demoted ones. */
export const ROOTS_MAX = 128;
/**
 * The maximum number of certificates in the chain from a root key up to the founder's key. A TLS handshake carries them
 * all, and is limited to 16 KiB.
 */
export const LINEAGE_MAX = 12;
/**
 * The limits on the number and total size of a list's statements. A demotion has 16 bytes for each member of the
 * cluster.
 */
export const STATEMENTS_MAX = 1024;
export const LIST_BYTES_MAX = 8 * MIB;
/**
 * How long a demoted root's certificates stay valid at most. No certificate issued before the demotion lasts longer.
 */
export const MEMBERS_GRACE_MS = 90 * 24 * 60 * MINUTE;

/**
 * The number of list entries reserved for demotions, so that an authority cannot block its own demotion by filling the
 * list.
 */
const DEMOTIONS_RESERVED = 2 * ROOTS_MAX;

/** The reason why the list refuses a statement. */
export type Refusal = "known" | "unknown root" | "demoted signer" | "not entitled" | "too deep" | "full";

/**
 * One node's view of the cluster's root keys: the keys that may certify nodes, or once could. `mod.ts` has the rules.
 */
export class RootList {
  /** The grants and demotions, each after all statements that it depends on. */
  #log: (Grant | Demotion)[] = [];
  #grants = new Map<RootId, Grant>();
  /** The demotions, by the id of the demoted root key. */
  #demotions = new Map<RootId, Demotion[]>();
  /** The votes to demote an authority, keyed by signer and target. */
  readonly #votes = new Map<string, Vote>();

  constructor(readonly founder: RootId) {}

  /** Whether the cluster has never had a root key other than its founder's. */
  get isEmpty(): boolean {
    return this.#log.length === 0;
  }

  /** Adds a statement, and drops the statements that it makes void. Returns the reason if it is refused. */
  add(statement: Statement): Refusal | undefined {
    const refusal = this.#refusalOf(statement);
    if (refusal !== undefined) return refusal;
    if (statement.kind === "demotion") return this.#demote(statement);
    if (statement.kind === "grant") this.#append(statement);
    else this.#votes.set(pairOf(statement), statement);
    return undefined;
  }

  /** Returns all statements, in an order in which another list accepts them. */
  statements(): Statement[] {
    return [...this.#log, ...this.#votes.values()];
  }

  /** Returns all roots, including demoted ones, each after the root that promoted it. */
  roots(): RootId[] {
    return [this.founder, ...this.#grants.keys()];
  }

  authorities(): RootId[] {
    return this.roots().filter((root) => this.isAuthority(root));
  }

  isRoot(root: RootId): boolean {
    return root === this.founder || this.#grants.has(root);
  }

  isAuthority(root: RootId): boolean {
    return this.isRoot(root) && !this.#demotions.has(root);
  }

  /** The node that has a root's key; undefined for a recovery key, and for the founder before its first grant. */
  nodeOf(root: RootId): string | undefined {
    if (root !== this.founder) return this.#grants.get(root)?.node;
    return this.#grants.values().find(({ signer }) => signer === root)?.signerNode;
  }

  /** Returns the authorities whose keys are on a node: normally at most one, but two after concurrent promotions. */
  authoritiesAt(node: string): RootId[] {
    return this.authorities().filter((root) => this.nodeOf(root) === node);
  }

  /** The grants from a root up to the founder, its own first. */
  lineage(root: RootId): Grant[] {
    const grant = this.#grants.get(root);
    return grant === undefined ? [] : [grant, ...this.lineage(grant.signer)];
  }

  /** Whether `upper` promoted `lower`, directly or indirectly. */
  isAbove(upper: RootId, lower: RootId): boolean {
    return this.lineage(lower).some(({ signer }) => signer === upper);
  }

  /** The votes against an authority that count at `nowMs`. */
  votesAgainst(target: RootId, nowMs: number): Vote[] {
    return [...this.#votes.values()].filter((vote) => vote.target === target && isFresh(vote, nowMs));
  }

  /** Whether a certificate that `root` has issued to `member` is valid at `nowMs`. */
  vouches(root: RootId, member: string, nowMs: number): boolean {
    const isKept = ({ members, atMs }: Demotion) => members.has(member) && nowMs <= atMs + MEMBERS_GRACE_MS;
    return this.isRoot(root) && (this.#demotions.get(root)?.some(isKept) ?? true);
  }

  #refusalOf(statement: Statement): Refusal | undefined {
    const { id, signer } = statement;
    if (!this.isRoot(signer)) return "unknown root";
    if (this.#isKnown(statement)) return "known";
    if (this.#demotions.get(signer)?.some(({ cited }) => !cited.includes(id))) return "demoted signer";
    if (statement.kind !== "demotion" && !this.#hasCapacityFor(statement)) return "full";
    switch (statement.kind) {
      case "grant":
        return this.lineage(signer).length >= LINEAGE_MAX ? "too deep" : undefined;
      case "vote":
        return this.isAuthority(statement.target) && this.isAuthority(signer) ? undefined : "unknown root";
      case "demotion":
        if (!this.isRoot(statement.target)) return "unknown root";
        return this.#isEntitled(statement) ? undefined : "not entitled";
    }
  }

  #isKnown(statement: Statement): boolean {
    switch (statement.kind) {
      case "grant":
        return this.isRoot(statement.root);
      case "vote": {
        const known = this.#votes.get(pairOf(statement));
        if (known === undefined) return false;
        return known.atMs > statement.atMs || (known.atMs === statement.atMs && known.id >= statement.id);
      }
      case "demotion":
        return this.#demotions.get(statement.target)?.some(({ id }) => id === statement.id) ?? false;
    }
  }

  #hasCapacityFor({ kind, bytes }: Statement): boolean {
    if (kind === "grant" && this.#grants.size + 1 >= ROOTS_MAX) return false;
    const all = this.statements();
    if (all.length >= STATEMENTS_MAX - (kind === "demotion" ? 0 : DEMOTIONS_RESERVED)) return false;
    return all.reduce((sum, one) => sum + one.bytes.length, bytes.length) <= LIST_BYTES_MAX;
  }

  #isEntitled({ signer, target, authorities, votes, atMs }: Demotion): boolean {
    if (signer === target || this.isAbove(signer, target)) return true;
    const electorate = new Set([...authorities, signer, target]);
    const counted = votes.filter((vote) =>
      vote.target === target && isFresh(vote, atMs) && electorate.has(vote.signer) && this.isRoot(vote.signer)
    );
    return new Set([signer, ...counted.map((vote) => vote.signer)]).size >= majorityOf(electorate.size);
  }

  /**
   * Applies a demotion. Rebuilds the list without the demoted key's statements that are not in `cited`, and without
   * everything that depends on them.
   */
  #demote(demotion: Demotion): Refusal | undefined {
    const rest = new RootList(this.founder);
    for (const statement of this.#log) {
      const isVoid = statement.signer === demotion.target && !demotion.cited.includes(statement.id);
      if (!isVoid && rest.#stands(statement)) rest.#append(statement);
    }
    // Refuse a demotion that depends on a statement that it would itself make void.
    if (!rest.#stands(demotion)) return "not entitled";
    if (!rest.#hasCapacityFor(demotion)) return "full";
    rest.#append(demotion);
    this.#log = rest.#log;
    this.#grants = rest.#grants;
    this.#demotions = rest.#demotions;
    for (const [pair, { signer, target }] of this.#votes) {
      if (!this.isAuthority(signer) || !this.isAuthority(target)) this.#votes.delete(pair);
    }
    return undefined;
  }

  /** Whether the roots that a statement depends on are still in the list. */
  #stands(statement: Grant | Demotion): boolean {
    if (!this.isRoot(statement.signer)) return false;
    return statement.kind === "grant" || (this.isRoot(statement.target) && this.#isEntitled(statement));
  }

  #append(statement: Grant | Demotion): void {
    this.#log.push(statement);
    if (statement.kind === "grant") this.#grants.set(statement.root, statement);
    else this.#demotions.set(statement.target, [...this.#demotions.get(statement.target) ?? [], statement]);
  }
}

function pairOf({ signer, target }: Vote): string {
  return `${signer} ${target}`;
}
