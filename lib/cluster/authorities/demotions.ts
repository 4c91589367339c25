import { CellError, toCellError } from "../../base/mod.ts";
import type { Authority, Holding, RootBook } from "../../net/identity/mod.ts";
import { ballotOf, draftDemotion, LINEAGE_MAX, type Refusal, type RootId, ROOTS_MAX } from "../../net/roots/mod.ts";
import type { HolderNames } from "./authority_names.ts";

/** A demotion that was asked for. */
export interface DemotionRequest {
  /** For errors: "demoting bob". */
  readonly what: string;
  /** The command that casts a vote. */
  readonly command: string;
  readonly target: RootId;
  /** This node's key, a recovery key, or both. */
  readonly signers: readonly Authority[];
  /** Tags of the members that stay. */
  readonly members: ReadonlySet<string>;
  /** A call that another node has passed on is signed only by a holder above the target: it casts no vote. */
  readonly isPassedOn: boolean;
}

/**
 * Demotes a holder in `book`, and gives the key that signed. Where no signer may do so alone, each casts its vote. Throws
 * FAILED_PRECONDITION while votes are missing, and for the last holder.
 */
export function demoteIn(book: RootBook, names: HolderNames, request: DemotionRequest): Authority {
  const { what, target, members, isPassedOn } = request;
  const { list } = book;
  if (list.holders().length === 1) {
    const advice = "Promote another node first: cell members promote NODE.";
    throw new CellError("FAILED_PRECONDITION", `${what}: it is the only holder. ${advice}`);
  }
  const signers = request.signers.filter(({ id }) => !isPassedOn || list.isAbove(id, target));
  const atMs = Date.now();
  for (const signer of signers) {
    const draft = draftDemotion(list, { signer: signer.id, target, members, atMs });
    assertTaken(what, book.add(draft === undefined ? signer.vote(target, atMs) : signer.demote(draft)));
    if (draft !== undefined) return signer;
  }
  throw new CellError("FAILED_PRECONDITION", `${what}: ${missingVotes(book, names, request)}`);
}

/** Throws unless the list has taken a statement that this node signed, or had it already. */
export function assertTaken(what: string, refusal: Refusal | undefined): void {
  if (refusal === undefined || refusal === "known") return;
  if (refusal === "full") {
    const limit = `A cluster has ${ROOTS_MAX} holders in its whole life`;
    throw new CellError("RESOURCE_EXHAUSTED", `${what}: the list of roots is full. ${limit}; found a new one.`);
  }
  const why = refusal === "too deep"
    ? `this holder is ${LINEAGE_MAX} promotions below the founder. Use one that is nearer to it`
    : "the holders have changed meanwhile. See cell members holders";
  throw new CellError("FAILED_PRECONDITION", `${what}: ${why}.`);
}

/** Throws ABORTED unless a change of the list is on the disk. The change counts and spreads all the same. */
export function assertStored(what: string, holding: Holding): void {
  try {
    holding.flush();
  } catch (cause) {
    const why = toCellError(cause).message.replace(" Nothing was changed.", "");
    const state = "the holders have changed (see cell members holders), but the signing node could not store the list";
    throw new CellError("ABORTED", `${what}: ${state}: ${why}`, { cause });
  }
}

function missingVotes({ list }: RootBook, names: HolderNames, { target, command }: DemotionRequest): string {
  const { voters, holders, needed } = ballotOf(list, target, Date.now());
  const others = list.holders().filter((root) => root !== target && !voters.includes(root));
  const ways = (roots: readonly RootId[]) =>
    roots.map((root) => `${names.nodeOf(root) === undefined ? "with --recovery FILE of" : "on"} ${names.nameOf(root)}`);
  const agreed = voters.length === 0 ? "" : ` (${voters.map((root) => names.nameOf(root)).join(", ")})`;
  const count = `it takes ${needed} votes of the ${holders} holders, and has ${voters.length}${agreed}.`;
  const above = others.filter((root) => list.isAbove(root, target));
  const alone = above.length === 0 ? "" : ` No votes are needed ${ways(above).join(" or ")}.`;
  if (voters.length + others.length >= needed) {
    return `${count} Within a day, run ${command} ${ways(others).join(" or ")}.${alone}`;
  }
  return `${count} The others are too few: promote another node, and run ${command} there too.${alone}`;
}
