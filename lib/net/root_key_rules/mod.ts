/**
 * The list of roots: which keys may admit and remove nodes, and who may change that. This module is pure logic.
 * Signatures, encodings and certificates are in `lib/net/identity`, and the agent's part is in
 * `lib/cluster/authorities`.
 *
 * A **root** is a key that certifies nodes. An **authority** is a root that has not been demoted. The list begins with
 * the founder's key and grows by three kinds of signed statements (`statement_types.ts`):
 *
 * | statement | meaning                             | may be signed by                                                  |
 * | --------- | ----------------------------------- | ----------------------------------------------------------------- |
 * | grant     | this key is a root, below mine      | any authority                                                     |
 * | vote      | I want that authority demoted       | any authority                                                     |
 * | demotion  | that root is no longer an authority | that root, an authority above it, or one with a majority of votes |
 *
 * **A stolen key can keep signing after its demotion**, with any date. So no rule compares the timestamps of two
 * signers. Instead, a demotion cites everything that its target has done: its statements, and the members that it may
 * have admitted. Cited statements stay valid. Every other statement of that key is void, together with everything that
 * depends on it, whether it arrives before or after the demotion.
 *
 * **Concurrent changes** need no majority and no leader, because a cluster of two nodes must keep working when one is
 * gone. Nodes that have exchanged their lists have the same list, in whatever order they received the statements. A
 * change that an authority made while it was being demoted elsewhere is void, like a thief's.
 *
 * **One exception** (`docs/internals/decisions/0070-nodes-trust-a-list-of-roots.md`). When authorities demote each
 * other at the same time, each node applies the demotion that it received first. Any rule that ranks the two would let
 * a thief win afterwards, by signing a demotion that ranks higher.
 *
 * **Invariants.** Each root has one grant, and its chain of grants ends at the founder. An empty list accepts all of
 * `statements()` in the returned order. After a demotion, no statement by its target or by an uncited root changes the
 * list.
 */
export * from "./root_list.ts";
export { ballotOf, type DemotionDraft, draftDemotion } from "./demotion_draft.ts";
export type { Grant, RootId, Statement } from "./statement_types.ts";
