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

/** Roots in a cluster's whole life, demoted ones included. */
export const ROOTS_MAX = 128;
/** Grants between a root and the founder. A handshake shows them all, and has 16 KiB. */
export const LINEAGE_MAX = 12;
/** Statements in a list, and their bytes. A demotion has 16 bytes for each member of the cluster. */
export const STATEMENTS_MAX = 1024;
export const LIST_BYTES_MAX = 8 * MIB;
/** Certificates of a demoted root count for this long at most: none that it made before lasts longer. */
export const MEMBERS_GRACE_MS = 90 * 24 * 60 * MINUTE;

/** The places that grants and votes leave free, so that an authority cannot fill the list against its own demotion. */
const DEMOTIONS_RESERVED = 2 * ROOTS_MAX;

/** Why a statement is not taken. */
export type Refusal = "known" | "unknown root" | "demoted signer" | "not entitled" | "too deep" | "full";

/** The roots of one cluster, as one node knows them. `mod.ts` has the rules. */
export class RootList {
  /** Grants and demotions, each behind all that it rests on. */
  #log: (Grant | Demotion)[] = [];
  #grants = new Map<RootId, Grant>();
  /** By target. */
  #demotions = new Map<RootId, Demotion[]>();
  /** By signer and target. */
  readonly #votes = new Map<string, Vote>();

  constructor(readonly founder: RootId) {}

  /** Whether the founder is the only root that there ever was. */
  get isEmpty(): boolean {
    return this.#log.length === 0;
  }

  /** Takes a statement, and drops those that it makes void. Undefined when it was taken. */
  add(statement: Statement): Refusal | undefined {
    const refusal = this.#refusalOf(statement);
    if (refusal !== undefined) return refusal;
    if (statement.kind === "demotion") return this.#demote(statement);
    if (statement.kind === "grant") this.#append(statement);
    else this.#votes.set(pairOf(statement), statement);
    return undefined;
  }

  /** All statements, in an order in which another list takes them. */
  statements(): Statement[] {
    return [...this.#log, ...this.#votes.values()];
  }

  /** All roots, demoted ones included, each behind the one that promoted it. */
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

  /** The authorities whose keys a node has: one, or none. Two promotions at the same time can make it two. */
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

  /** Whether a certificate that `root` has made for `member` counts at `nowMs`. */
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

  /** Builds the list anew without the target's uncited statements. All that rests on those falls out on the way. */
  #demote(demotion: Demotion): Refusal | undefined {
    const rest = new RootList(this.founder);
    for (const statement of this.#log) {
      const isVoid = statement.signer === demotion.target && !demotion.cited.includes(statement.id);
      if (!isVoid && rest.#stands(statement)) rest.#append(statement);
    }
    // It rests on a statement that it makes void itself.
    if (!rest.#stands(demotion)) return "not entitled";
    if (!rest.#hasCapacityFor(demotion)) return "full";
    rest.#append(demotion);
    [this.#log, this.#grants, this.#demotions] = [rest.#log, rest.#grants, rest.#demotions];
    for (const [pair, { signer, target }] of this.#votes) {
      if (!this.isAuthority(signer) || !this.isAuthority(target)) this.#votes.delete(pair);
    }
    return undefined;
  }

  /** Whether the roots are still there that a statement rests on. */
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
