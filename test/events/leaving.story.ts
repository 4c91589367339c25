/** The events for, and on, a node that leaves its cluster and comes back. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { type ClusterNode, shareFolder, TestCluster, until } from "../harness/mod.ts";

const TEST_MS = 240_000;

function recorderOf(event: string): string {
  return `import { appendFileSync } from "node:fs";
import { method } from "cell";
export const note = method({ on: "${event}" }, () => appendFileSync(process.env.NOTES!, "${event}\\n"));`;
}

test("events wait on both sides until a node that has left is back", async () => {
  await using cluster = await TestCluster.start({ home: {}, far: {} });
  const [home, far] = cluster.nodes as [ClusterNode, ClusterNode];
  const notes = home.write("shared/notes", "");
  shareFolder(home);
  await home.deploy("ledger", recorderOf("paid"), ["--env", `NOTES=${notes}`]);
  await home.deploy("rover", recorderOf("go"), ["--keep", "1", "--where", "node=far", "--env", `NOTES=${notes}`]);
  await home.ok(["stop", "ledger"]);
  await home.ok(["drain", "home"]);
  await far.ok(["publish", "paid"]);

  expect((await far.ok(["leave"])).stderr).toContain("Waiting events are delivered after `cell join`");
  expect((await home.ok(["publish", "go"])).stdout).toContain("1 handler");
  await far.ok(["down"]);
  await far.up();
  expect((await far.ok(["events"])).stdout).toMatch(/ledger.note +waiting 1 .*node away/);

  await home.ok(["restart", "ledger"]);
  await far.ok(["join"]);
  const noted = (): Set<string> => new Set(readFileSync(notes, "utf8").split("\n"));
  await until(() => noted().has("paid") && noted().has("go"), "both events to be handled");
}, TEST_MS);
