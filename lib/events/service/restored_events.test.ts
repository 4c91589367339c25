import { expect, test } from "bun:test";
import { mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { eachInHome } from "../../base/testing/mod.ts";
import { until } from "../../rpc/testing/test_service.ts";
import { absentNodeFindings } from "./absent_node_findings.ts";
import { settleRestoredEvents } from "./restored_events.ts";
import { TestNode } from "./testing/test_node.ts";

let root: string;
let folder: string;
eachInHome((made) => void (folder = join(root = made, "restored")));

function settle({ hub }: TestNode, signal: AbortSignal): Promise<void> {
  return settleRestoredEvents(hub, { folder, signal, isRemoved: () => true, log() {} });
}

test("the restored events of a removed node become this node's", async () => {
  {
    await using mars = await TestNode.open(folder, "mars", true);
    await mars.publish("a1", "b1");
  }
  await using earth = await TestNode.open(root, "earth", true);
  await settle(earth, new AbortController().signal);
  expect(await earth.hub.store.totals()).toMatchObject({ waiting: 2 });
  expect([readdirSync(folder), earth.hub.blockedAdoptions.size]).toEqual([[], 0]);
});

test("a download that is a link is reported, and its target stays as it is", async () => {
  await using earth = await TestNode.open(root, "earth", true);
  await earth.publish("a1");
  mkdirSync(join(folder, "mars"), { recursive: true });
  symlinkSync(join(root, "earth/events.db"), join(folder, "mars/events.db"));
  const ending = new AbortController();
  const settled = settle(earth, ending.signal);
  await until(() => absentNodeFindings(earth.hub, [], 0).some(({ text }) => text.includes("no regular file")));
  ending.abort();
  await settled;
  expect(await earth.hub.store.totals()).toMatchObject({ waiting: 1 });
});
