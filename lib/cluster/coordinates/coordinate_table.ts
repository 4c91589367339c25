import type { Coordinate } from "../../vivaldi/mod.ts";
import { decodeStatement, signedPartsOf, type Statement } from "./signed_coordinate.ts";

/** The checks with which `CoordinateTable` validates a signed coordinate. */
export interface StatementChecks {
  /** Whether a node is this one or a live member. That bounds the table. */
  isLive(node: string): boolean;
  admits(coordinate: Coordinate): boolean;
  isSignedBy(node: string, bytes: Uint8Array, signature: Uint8Array): boolean;
}

/** Holds the newest valid signed coordinate of each live node. */
export class CoordinateTable {
  readonly rejected = { malformed: 0, signature: 0 };
  readonly #statements = new Map<string, Statement>();
  /** When each node's last broadcast was taken. */
  readonly #heardAtMs = new Map<string, number>();

  constructor(private readonly checks: StatementChecks) {}

  of(node: string): Statement | undefined {
    return this.#statements.get(node);
  }

  /** Returns the version of a node's signed coordinate, or 0 if the table has none. */
  versionOf(node: string): number {
    return this.of(node)?.version ?? 0;
  }

  all(): Statement[] {
    return [...this.#statements.values()];
  }

  /**
   * Stores and returns a broadcast statement if it is valid and new, and its node's previous broadcast was accepted at
   * least `pauseMs` ago. Otherwise returns undefined.
   */
  takeBroadcast(bytes: Uint8Array, nowMs: number, pauseMs: number): Statement | undefined {
    const statement = this.#ifNewer(bytes);
    if (statement === undefined || nowMs - (this.#heardAtMs.get(statement.id) ?? -Infinity) < pauseMs) return undefined;
    if (!this.#keepIfSigned(statement)) return undefined;
    this.#heardAtMs.set(statement.id, nowMs);
    return statement;
  }

  /**
   * Stores the signed coordinates fetched from another node, and returns the new ones. An honest node sends one per
   * node, all validly signed. So this checks at most one signature per live node, and stops at a bad one.
   */
  takeFetched(list: readonly Uint8Array[]): Statement[] {
    const taken = new Map<string, Statement>();
    for (const bytes of list) {
      const statement = this.#ifNewer(bytes);
      if (statement === undefined) continue;
      if (taken.has(statement.id) || !this.#keepIfSigned(statement)) break;
      taken.set(statement.id, statement);
    }
    return [...taken.values()];
  }

  forget(node: string): void {
    this.#statements.delete(node);
    this.#heardAtMs.delete(node);
  }

  /**
   * Decodes a signed coordinate, and returns it if it is plausible and newer than the stored one. Skips the costly
   * signature check.
   */
  #ifNewer(bytes: Uint8Array): Statement | undefined {
    const statement = decodeStatement(bytes);
    if (statement === undefined) return void this.rejected.malformed++;
    const { id, version, coordinate } = statement;
    const isNewer = version > this.versionOf(id) && this.checks.isLive(id) && this.checks.admits(coordinate);
    return isNewer ? statement : undefined;
  }

  #keepIfSigned(statement: Statement): boolean {
    const isSigned = this.checks.isSignedBy(statement.id, ...signedPartsOf(statement));
    if (isSigned) this.#statements.set(statement.id, statement);
    else this.rejected.signature++;
    return isSigned;
  }
}
