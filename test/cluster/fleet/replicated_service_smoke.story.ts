/** The shortest story of a kept service on real agents. The `*.story.ts` beside it have the faults. */
import { expect, test } from "bun:test";
import { type ClusterNode, TestCluster } from "../../harness/mod.ts";
import { CALM, helloSource, PATIENT, untilNodeSpecsKnown, untilRunning } from "./hello_fixture.ts";

test("a kept service runs on both nodes, is rolled out from the other one, and leaves a drained node", async () => {
  const options = { node: [CALM], network: PATIENT };
  await using cluster = await TestCluster.start({ ann: options, bob: options });
  const [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  await untilNodeSpecsKnown(cluster.nodes);

  await ann.deploy("hello", helloSource("one"), ["--keep", "2"]);
  await untilRunning(bob, ["ann:1", "bob:1"]);
  expect(await bob.call<string>("hello", "greet")).toBe("one");

  await bob.deploy("hello", helloSource("two"), ["--keep", "1"]);
  await ann.ok(["drain", "ann"]);
  await untilRunning(ann, ["bob:2"]);
  expect(await ann.call<string>("hello", "greet")).toBe("two");
});
