/** Placement tries a failing service on one node after the other. A repair of its data has to finish all the same. */
import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { PtyCommand } from "../../cmd/testing/pty_command.ts";
import { chosenNodes, untilKept, untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { TestCluster } from "../harness/mod.ts";
import { SQL_SERVICE } from "./fixtures/sql_service.ts";

test.skipIf(process.platform !== "linux")("a crashing service stays with its owner until a push is over", async () => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {} });
  const ann = cluster.nodes[0]!;
  await untilNodeSpecsKnown(cluster.nodes);
  ann.write("hello/hello.ts", SQL_SERVICE);
  ann.write("hello/cell.toml", "[cell.data]\ncopies = 2\n");
  await ann.ok(["deploy", "hello"]);
  const kept = await untilKept(ann, ({ copies }) => copies?.filter((one) => one.isCurrent).length === 2, "two copies");
  const owner = cluster.nodes.find(({ name }) => chosenNodes(kept).includes(name))!;
  const other = cluster.nodes.find((node) => node !== owner)!;
  writeFileSync(join(owner.home, "data/hello/poison"), "");
  await owner.ok(["restart", "hello", "--detach"]);
  await untilKept(owner, ({ holders }) => holders.some(({ state }) => state === "failed"), "the crashes");

  owner.write("good/file", "");
  await using push = new PtyCommand(owner, ["data", "push", "hello", "good"]);
  await push.shows("Go on?");
  await owner.ok(["move", "hello", owner.name, other.name, "--detach"]);
  await untilKept(owner, ({ problems }) => problems.join().includes(`the lease of ${owner.name}`), "the move to wait");
  expect(await other.json(["data", "hello", "--json"])).toMatchObject({ owner: owner.name });
  push.press("y\n");
  expect(await push.exited(), push.sent).toBe(0);
  await untilKept(owner, ({ holders }) => holders.some(({ node, up }) => node === other.name && up > 0), "the move");
});
