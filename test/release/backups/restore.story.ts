/** This version restores the backups that released binaries have written. `freeze.ts` made them. */
import { describe, expect, test } from "bun:test";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterNode } from "../../harness/mod.ts";
import { PATIENT_NODE } from "../fixtures/patient_node.ts";
import { FIRST_RELEASES, RELEASED_COMMITS } from "../fixtures/released_binary.ts";
import { viewOn } from "../fixtures/secret_service_fixture.ts";
import { deployStock, expectItems, expectItemsInBackup, setBackupKey } from "../fixtures/stock_service_fixture.ts";
import type { Facts } from "./freeze.ts";

const LACKS_DATA_COPIES = process.platform !== "linux";

async function expectStore(node: ClusterNode, { keys, fence }: Facts): Promise<void> {
  expect((await node.ok(["kv", "get", "shop/city", "--timeout", "1m"])).stdout).toBe("Zürich\n");
  expect(await node.call<object>("consensus", "range", '{"prefix":"shop/"}')).toMatchObject({ items: keys });
  const { stdout } = await node.ok(["lock", "door", "--", "sh", "-c", "echo $CELL_FENCE"]);
  expect(Number(stdout)).toBeGreaterThan(fence);
}

for (const commit of RELEASED_COMMITS.filter((commit) => !FIRST_RELEASES.includes(commit))) {
  describe(`the frozen backups of ${commit}`, () => {
    const frozen = (name: string): string => join(import.meta.dir, commit, name);
    const facts: Facts = JSON.parse(readFileSync(frozen("facts.json"), "utf8"));

    test("the store's snapshot restores its keys with their revisions, and fences grow", async () => {
      await using node = new ClusterNode("fresh", PATIENT_NODE);
      await node.up();
      await node.ok(["consensus", "snapshot", "restore", frozen("store.snapshot")]);
      await node.ok(["deploy", "consensus"]);
      await expectStore(node, facts);
    });

    test.skipIf(LACKS_DATA_COPIES)(
      "the node's backup restores its identity, services, secret, store and data",
      async () => {
        await using node = new ClusterNode("frozen");
        writeFileSync(join(node.folder, "node.backup"), Bun.gunzipSync(readFileSync(frozen("node.backup.gz"))));
        await node.ok(["restore", "node.backup"]);
        await node.up();
        expect((await node.cluster()).nodeId).toBe(facts.nodeId);
        expect(await node.call<string>("notes", "read")).toBe("Ada: buy tea");
        await node.ok(["deploy", "consensus"]);
        await expectStore(node, facts);
        await node.ok(["data", "takeover", "stock", "--yes"]);
        await expectItems(node, ["tea", "rice"]);
        expect(await viewOn(node)).toEqual({ code: "first", color: "red", password: "sesame" });
      },
    );

    test.skipIf(LACKS_DATA_COPIES)("the data's backup restores its snapshot and each later state", async () => {
      await using node = new ClusterNode("fresh", PATIENT_NODE);
      const backup = join(node.folder, "backup");
      cpSync(frozen("data"), backup, { recursive: true });
      await node.up();
      await node.token();
      await setBackupKey(node);
      await deployStock(node, ["copies = 1", `backup = "${backup}"`]);
      await expectItemsInBackup(node, facts.snapshotAt, ["tea", "rice"]);
      await expectItemsInBackup(node, facts.changedAt, ["tea", "rice", "salt"]);
      await node.ok(["data", "restore", "stock", "--yes"]);
      await expectItems(node, ["rice", "salt", "oil"]);
    });
  });
}
