import { expect, test } from "bun:test";
import { ClusterNode } from "../harness/mod.ts";
import { DEPLOY, wordSource, writeService } from "./app_fixture.ts";

test.skipIf(process.platform !== "linux")(
  "a rollback keeps [cell.data], and a second one changes nothing",
  async () => {
    await using node = new ClusterNode("ann");
    await node.up();
    writeService(node, "orders", wordSource("one"));
    await node.ok(DEPLOY);
    writeService(node, "orders", wordSource("two"), "[cell.data]\n");
    await node.ok(DEPLOY);
    expect((await node.ok(["rollback", "./shop"])).stderr).toContain("orders keeps its present [cell.data]");
    await node.ok(["rollback", "./shop"]);
    expect(await node.call<string>("orders", "word")).toBe("one");
    expect(await node.ask("kept", "orders")).toMatchObject({ keep: "exactly-one", release: 3 });
  },
);
