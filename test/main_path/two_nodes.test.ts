import { expect, test } from "bun:test";
import { chosenNodes, untilKept, untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { SQL_SERVICE } from "../data/fixtures/sql_service.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

/** Repeats a statement until it is answered, because an owner on a busy machine may lose its lease for a moment. */
async function sql(node: ClusterNode, statement: string): Promise<string> {
  let error = "";
  const answer = await until(async () => {
    const finished = await node.cell(["call", "hello", "sql", JSON.stringify(statement)]);
    error = finished.stderr;
    return finished.exit === 0 ? finished.stdout : undefined;
  }, () => `an answer to ${statement}: ${error}`);
  return JSON.parse(answer);
}

test.skipIf(process.platform !== "linux")("data is copied to a second node, which serves it after a move", async () => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {} });
  const ann = cluster.node("ann");
  const bob = cluster.node("bob");
  await untilNodeSpecsKnown(cluster.nodes);
  ann.write("hello/hello.ts", SQL_SERVICE);
  ann.write("hello/cell.toml", "[cell.data]\ncopies = 2\n");
  await ann.ok(["deploy", "hello", "--observe=0s"]);
  await sql(ann, "CREATE TABLE IF NOT EXISTS orders (item TEXT PRIMARY KEY)");
  await sql(bob, "REPLACE INTO orders VALUES ('tea')");
  const kept = await untilKept(ann, ({ copies }) => copies?.filter((one) => one.isCurrent).length === 2, "two copies");

  const [owner, other] = chosenNodes(kept).includes("ann") ? [ann, bob] : [bob, ann];
  await owner.ok(["move", "hello", owner.name, other.name, "--detach"]);
  await untilKept(other, ({ holders }) => holders.some(({ node, up }) => node === other.name && up > 0), "the move");
  expect(await sql(other, "SELECT item FROM orders")).toBe("tea");
});
