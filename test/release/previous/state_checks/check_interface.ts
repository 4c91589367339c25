import type { ClusterNode } from "../../../harness/mod.ts";
import type { Upgrade } from "../upgrade_methods.ts";

/** Asserts that a stored thing is whole after the upgrade, and that this binary can go on with it. */
export type Check = (upgrade: Upgrade) => Promise<void>;

/** One kind of thing in a home. The kinds share the home, so each has services of its own names. */
export interface StoredThing {
  /** The title of its test. */
  readonly title: string;
  /**
   * Makes the thing on a node that runs the old binary. `released` is the path of that binary, which stays after the upgrade.
   * `cleanup` is disposed of after the last check.
   */
  make(node: ClusterNode, released: string, cleanup: AsyncDisposableStack): Promise<Check>;
}
