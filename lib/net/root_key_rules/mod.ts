/**
 * The list of roots: which keys may admit and remove nodes, and who may change that. A pure core. Signatures, bytes and
 * certificates are in `lib/net/identity`, the agent's part in `lib/cluster/authorities`.
 *
 * A **root** is a key that certifies nodes. An **authority** is a root that has not been demoted. The list begins with the
 * founder's key and grows by three kinds of signed statements (`statement_types.ts`):
 *
 * | statement | says                               | may be signed by                                                   |
 * | --------- | ---------------------------------- | ------------------------------------------------------------------ |
 * | grant     | this key is a root, below mine     | any authority                                                      |
 * | vote      | I want that authority demoted      | any authority                                                      |
 * | demotion  | that root is no authority any more | itself, an authority above it, or one with votes of more than half |
 *
 * **A demoted key goes on signing**, if it was stolen, and a thief writes any date. So no rule compares times of two
 * signers. A demotion instead cites all that its target has done: its statements, and the members that it may have
 * admitted. Cited statements stay. Every other statement of that key is void, with all that rests on it, whether it
 * arrives before or after the demotion.
 *
 * **Concurrent changes** need no majority and no leader: two boards must be able to go on when one is gone. Nodes that
 * have exchanged their lists have the same one, in whatever order they heard the statements. A change that an authority
 * made while it was being demoted elsewhere is lost, like the thief's.
 *
 * **One exception** (`docs/internals/decisions/0070-nodes-trust-a-list-of-roots.md`). When authorities demote each other at the same
 * time, each node obeys the demotion that it heard first. Any rule that ranks the two would let a thief win afterwards,
 * by signing the one that ranks higher.
 *
 * **Invariants.** Each root has one grant, and its lineage ends at the founder. `statements()` is in an order in which
 * an empty list takes them all. After a demotion, nothing that its target or an uncited root signs changes the list.
 */
export {
  LINEAGE_MAX,
  LIST_BYTES_MAX,
  MEMBERS_GRACE_MS,
  type Refusal,
  RootList,
  ROOTS_MAX,
  STATEMENTS_MAX,
} from "./root_list.ts";
export { ballotOf, type DemotionDraft, draftDemotion } from "./demotion_draft.ts";
export {
  type Demotion,
  type Grant,
  type RootId,
  type Statement,
  type Vote,
  VOTE_LIFETIME_MS,
} from "./statement_types.ts";
