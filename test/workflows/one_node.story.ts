/** Workflows on one machine: what starts them, and their backup. */
import { expect, setDefaultTimeout, test } from "bun:test";
import { cpSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { KEY, restore, untilBackedUp } from "../cluster_backup/fixtures.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { type Effect, ordersSource, PAYMENTS } from "./fixtures/order_service.ts";

const NOW = ["--observe", "0"];

setDefaultTimeout(5 * MINUTE);

async function effectsOn(node: ClusterNode): Promise<string[]> {
  return (await node.call<Effect[]>("payments", "effects")).map(({ kind, id, requests }) =>
    `${kind} ${id} x${requests}`
  );
}

function untilState(node: ClusterNode, id: string, state: string): Promise<unknown> {
  return until(async () => await node.call("orders", "state", id) === state, `the order ${id} to be ${state}`);
}

test("an event and a schedule start runs", async () => {
  await using cluster = TestCluster.ofHomes({ node: {} });
  const node = cluster.node("node");
  await node.up();
  await node.deploy(
    "mails",
    `import { method, step } from "cell";
const sent: string[] = [];
export const welcome = method({ on: "joined", shardBy: "user", workflow: true }, (e: { user: string }) =>
  step("send", () => sent.push(e.user)));
export const audit = method({ on: "joined", workflow: true }, () => step("log", () => sent.push("audit")));
export const digest = method({ cron: "@yearly", workflow: true }, () => step("send", () => sent.push("digest")));
export const all = () => sent.toSorted();`,
    NOW,
  );
  for (const user of ["ada", "ada", "bob"]) await node.ok(["publish", "joined", `user=${user}`]);
  await node.ok(["events", "run", "mails.digest"]);
  await until(async () => (await node.call<string[]>("mails", "all")).length >= 6, "the mails");
  expect(await node.call<string[]>("mails", "all")).toEqual(["ada", "audit", "audit", "audit", "bob", "digest"]);
});

test.skipIf(process.platform !== "linux")(
  "a run survives a restore, and a timer that fell due meanwhile fires once",
  async () => {
    await using cluster = TestCluster.ofHomes({ old: {}, next: {} });
    const [old, next] = [cluster.node("old"), cluster.node("next")];
    const place = join(old.folder, "place");
    mkdirSync(place);
    await old.up();
    await old.deploy("payments", PAYMENTS, NOW);
    await old.deploy("orders", ordersSource(["charge"], "3d"), NOW);
    await old.ok(["backup", "--to", place], { env: KEY });
    await old.call("orders", "order", "long");
    await untilState(old, "long", "waiting");
    // A run keeps the time that it has stored, so only the next order waits briefly.
    await old.deploy("orders", ordersSource(["charge"], "20s"), NOW);
    await old.call("orders", "order", "short");
    await untilState(old, "short", "waiting");
    await untilBackedUp(old, ["orders"]);
    cpSync(place, `${place}-copy`, { recursive: true });
    // The copy of the place stays behind, as if the machine had burnt now.
    await untilState(old, "short", "done");
    await old.kill();

    await restore(next, `${place}-copy`);
    expect(await next.call<string>("orders", "result", "short")).toBe("refunded");
    await next.ok(["restart", "orders"]);
    await next.call("orders", "webhook", "long");
    expect(await next.call<string>("orders", "result", "long")).toBe("shipped");
    expect(await effectsOn(next)).toEqual(["charge long x1", "charge short x1", "refund short x1", "ship long x1"]);
  },
);
