import { afterAll, beforeAll, describe, test } from "bun:test";
import { ClusterNode } from "../../harness/mod.ts";
import { PATIENT_NODE } from "./patient_node.ts";
import { releasedBinary, type ReleasedCommit, whyNoReleasedBinary } from "./released_binary.ts";
import { type Check, type StoredThing, storedThingsOf } from "./state_checks/mod.ts";
import { install, untilHealthy, type Upgrade } from "./upgrade_methods.ts";

/**
 * Defines a test for each kind of stored thing. The binary of `commit` makes all of them in one home, which is then upgraded.
 * `leftOut` has the things to which this way of upgrading does the same as another one that is tested.
 */
export function describeFullHome(commit: ReleasedCommit, upgrade: Upgrade, leftOut: readonly StoredThing[] = []): void {
  const why = whyNoReleasedBinary(commit);
  const title = `a full home of ${commit}, ${upgrade.title} (${why ?? "built"})`;
  describe.skipIf(why !== undefined)(title, () => {
    const things = storedThingsOf(commit).filter((thing) => !leftOut.includes(thing));
    const cleanup = new AsyncDisposableStack();
    const checks = new Map<StoredThing, Check>();

    beforeAll(async () => {
      const released = await releasedBinary(commit);
      const node = cleanup.use(new ClusterNode("carol", PATIENT_NODE));
      install(node, released);
      await node.up();
      for (const thing of things) checks.set(thing, await thing.make(node, released, cleanup));
      await untilHealthy(node);
      await upgrade.run(node);
      await untilHealthy(node);
    });
    afterAll(() => cleanup.disposeAsync());

    for (const thing of things) test(thing.title, () => checks.get(thing)!(upgrade));
  });
}
