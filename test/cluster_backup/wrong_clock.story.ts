import { expect, test } from "bun:test";
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { DAY, MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import type { ClusterBackupStatus } from "../../lib/service/agent_api/mod.ts";
import { TestCluster, until } from "../harness/mod.ts";
import { deployNotes, KEY, restore, untilBackedUp } from "./fixtures.ts";

const story = test.skipIf(process.platform !== "linux" || lacksTools("faketime"));

story("a start with the clock 40 days ahead deletes no history", async () => {
  await using cluster = TestCluster.ofHomes({ old: {}, next: {} });
  const [old, next] = [cluster.node("old"), cluster.node("next")];
  const place = join(old.folder, "place");
  const states = (): string[] => readdirSync(join(place, "cluster/states"));
  mkdirSync(place);
  await old.up();
  await deployNotes(old, "notes");
  await old.ok(["backup", "--to", place], { env: KEY });
  await old.call("notes", "add", "1");
  await untilBackedUp(old, ["notes"]);
  const early = new Date();
  await old.call("notes", "add", "2");
  await deployNotes(old, "later");
  await untilBackedUp(old, ["notes", "later"]);
  await old.ok(["down"]);
  const before = states();

  const faketime = ["faketime", "-m", "--exclude-monotonic", "-f", "+40d"];
  const agent = old.start(["nucleus"], { command: old.command.toSpliced(-1, 0, ...faketime) });
  await until(async () => {
    const status = await old.ask<ClusterBackupStatus>("clusterBackup").catch(() => undefined);
    return Number(status?.written?.completeAt) > Date.now() + 39 * DAY;
  }, () => `a state from the future:\n${agent.stderr}`);
  await old.ok(["down"]);
  await agent.exited();
  expect(states()).toEqual(expect.arrayContaining(before));
  expect(states().length).toBeGreaterThan(before.length);

  const { services } = await restore(next, place, "--at", early.toISOString());
  expect(services.map(({ name }) => name)).toEqual(["notes"]);
  expect(await next.call<number[]>("notes", "list")).toEqual([1]);
}, 3 * MINUTE);
