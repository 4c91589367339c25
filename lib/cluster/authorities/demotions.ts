import { CellError, toCellError } from "../../base/mod.ts";
import type { Authority, RootStore, SignedRootList } from "../../net/identity/mod.ts";
import {
  ballotOf,
  draftDemotion,
  LINEAGE_MAX,
  type Refusal,
  type RootId,
  ROOTS_MAX,
} from "../../net/root_key_rules/mod.ts";
import type { AuthorityNames } from "./authority_names.ts";

/** A request to demote an authority. */
export interface DemotionRequest {
  /** The operation's description in error messages, such as "demoting bob". */
  readonly what: string;
  /** The command with which another authority votes for this demotion, for use in messages. */
  readonly command: string;
  readonly target: RootId;
  /** This node's key, a recovery key, or both. */
  readonly signers: readonly Authority[];
  /** The tags (see `memberTagOf`) of the members that stay trusted after the demotion. */
  readonly members: ReadonlySet<string>;
  /**
   * True if another node forwarded the call. Such a call casts no vote: only an authority above the target signs it.
   */
  readonly isForwarded: boolean;
}

/**
 * Demotes an authority in `signedRoots` and returns the key that signed. If no signer may demote it alone, each signer
 * casts a vote. Throws FAILED_PRECONDITION if more votes are needed, or if the target is the last authority.
 */
export function demoteIn(signedRoots: SignedRootList, names: AuthorityNames, request: DemotionRequest): Authority {
  const { what, target, members, isForwarded } = request;
  const { list } = signedRoots;
  if (list.authorities().length === 1) {
    const advice = "While it runs, promote another node first: cell members promote NODE. If it is gone for good, " +
      "found a new cluster: cell leave on all nodes, cell token create on one, and cell join TOKEN on the others. See cell help guide membership.";
    throw new CellError("FAILED_PRECONDITION", `${what}: it is the only authority. ${advice}`);
  }
  const signers = request.signers.filter(({ id }) => !isForwarded || list.isAbove(id, target));
  const atMs = Date.now();
  for (const signer of signers) {
    const draft = draftDemotion(list, { signer: signer.id, target, members, atMs });
    assertTaken(what, signedRoots.add(draft === undefined ? signer.vote(target, atMs) : signer.demote(draft)));
    if (draft !== undefined) return signer;
  }
  throw new CellError("FAILED_PRECONDITION", `${what}: ${missingVotes(signedRoots, names, request)}`);
}

/** Throws unless the root list accepted a statement that this node signed, or already contained it. */
export function assertTaken(what: string, refusal: Refusal | undefined): void {
  if (refusal === undefined || refusal === "known") return;
  if (refusal === "full") {
    const limit = `A cluster can have at most ${ROOTS_MAX} authorities, including demoted ones`;
    throw new CellError("RESOURCE_EXHAUSTED", `${what}: the list of roots is full. ${limit}; found a new one.`);
  }
  const why = refusal === "too deep"
    ? `this authority is ${LINEAGE_MAX} promotions below the founder. Use one that is nearer to it`
    : "the authorities have changed meanwhile. See cell members holders";
  throw new CellError("FAILED_PRECONDITION", `${what}: ${why}.`);
}

/**
 * Flushes the root list to disk, and throws ABORTED on failure. Even then the change takes effect and reaches other
 * nodes.
 */
export function assertStored(what: string, rootStore: RootStore): void {
  try {
    rootStore.flush();
  } catch (cause) {
    const why = toCellError(cause).message.replace(" Nothing was changed.", "");
    const state =
      "the authorities have changed (see cell members holders), but the signing node could not store the list";
    throw new CellError("ABORTED", `${what}: ${state}: ${why}`, { cause });
  }
}

function missingVotes({ list }: SignedRootList, names: AuthorityNames, { target, command }: DemotionRequest): string {
  const { voters, authorities, needed } = ballotOf(list, target, Date.now());
  const others = list.authorities().filter((root) => root !== target && !voters.includes(root));
  const ways = (roots: readonly RootId[]) =>
    roots.map((root) => `${names.nodeOf(root) === undefined ? "with --recovery FILE of" : "on"} ${names.nameOf(root)}`);
  const agreed = voters.length === 0 ? "" : ` (${voters.map((root) => names.nameOf(root)).join(", ")})`;
  const count = `it takes ${needed} votes of the ${authorities} authorities, and has ${voters.length}${agreed}.`;
  const above = others.filter((root) => list.isAbove(root, target));
  const alone = above.length === 0 ? "" : ` No votes are needed ${ways(above).join(" or ")}.`;
  if (voters.length + others.length >= needed) {
    return `${count} Within a day, run ${command} ${ways(others).join(" or ")}.${alone}`;
  }
  return `${count} The others are too few: promote another node, and run ${command} there too.${alone}`;
}
