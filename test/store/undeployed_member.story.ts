/** A member that ends without leaving the store, as after `cell rm` during a partition. */
import { expect, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import type { MemberStatus } from "../../lib/store/client/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { TestCluster, until } from "../harness/mod.ts";
import { untilVoters } from "./wait_for_voters.ts";

test.skipIf(process.platform !== "linux")("Cell replaces a voter whose deployment is gone", async () => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {}, cid: {} });
  const ann = cluster.node("ann");
  const bob = cluster.node("bob");
  const cid = cluster.node("cid");
  await untilNodeSpecsKnown(cluster.nodes);
  ann.write("hello/hello.ts", 'export const greet = (): string => "hello";');
  ann.write("hello/cell.toml", "[cell.data]\n");
  await ann.ok(["deploy", "hello"]);
  await untilVoters(ann, "ann", "bob", "cid");

  await cid.ok(["stop", "consensus"]);
  await cid.ask("remove", "consensus");
  const answering = async (): Promise<MemberStatus[]> =>
    (await ann.call<MemberStatus[]>("consensus", "members"))
      .filter(({ role, is_reachable }) => role !== "learner" && is_reachable);
  await until(async () => (await answering()).length === 2, "a silent voter");
  await until(async () => (await answering()).length === 3, "its replacement", 2 * MINUTE);
  await bob.kill();
  await until(async () => (await cid.cell(["kv", "put", "without", "bob"])).exit === 0, "a write");
  expect((await ann.ok(["kv", "get", "without"])).stdout).toContain("bob");
});
