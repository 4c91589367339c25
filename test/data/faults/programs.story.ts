/**
 * Programs migrate and fill their databases, and disks damage them, while `Clients.during` checks the answers. The
 * writers never pause, so a copy catches up only if the machine has spare time.
 *
 * @exclusive
 * @soak 10 minutes
 */
import { expect } from "bun:test";
import { IS_SOAK } from "../../../lib/base/testing/mod.ts";
import * as faults from "./faults.ts";
import { deployService, MIGRATION, RUN_MS_MAX, type Service, SERVICES } from "./services.ts";
import { type Round, testsOnOneStage } from "./shared_scene.ts";

const test = testsOnOneStage();
const inSoak = (title: string, round: Round): void => test(title, round, IS_SOAK);
const BUN_SERVICES = ["plain", "drizzle"] as const;

function runIn({ stage }: faults.Scene, service: Service, files: string[], statement: string): Promise<number[]> {
  return stage.call("vps", service, "runIn", { files, statement }, RUN_MS_MAX);
}

inSoak("no call fails during a move, or during a deploy with a migration", async ({ stage, clients }) => {
  await stage.moveTo("ann");
  await Promise.all(SERVICES.map(async (service) => {
    await deployService(stage.node("vps"), service, MIGRATION);
    await stage.call("vps", service, "maintain", { statement: "UPDATE transfers SET currency = 'SEK'" });
  }));
  await clients.untilAnswered();
  expect([...new Set(clients.errors)]).toEqual([]);
});

inSoak("a damaged copy does not take over from an owner that never stops writing", async (scene) => {
  const { stage, clients } = scene;
  // A follower's journal repairs the pages that it has received. So bob makes the damaged file itself, as the owner.
  await stage.moveTo("bob");
  for (const service of SERVICES) await stage.call("vps", service, "maintain", { statement: "VACUUM INTO 'old.db'" });
  await stage.moveTo("ann");
  for (const service of BUN_SERVICES) await stage.call("vps", service, "writeForever", {});
  await clients.untilAnswered();
  expect([...new Set(clients.errors)]).toEqual([]);
  await stage.untilInSync();
  faults.damageDatabases(scene, "bob", "old.db");
  await faults.cutPower(scene, "ann");
  // A copy is verified when it is chosen.
  await stage.untilInSync();
  await stage.moveTo("bob");
  const log = await Bun.file(`${stage.node("bob").home}/logs/nucleus.log`).text();
  for (const service of SERVICES) expect(log).toContain(`${service}: its copy on this node is damaged`);
});

inSoak(
  "1,000 databases, 200 MB in one transaction and a database that was made again survive a power cut",
  async (scene) => {
    const tenants = Array.from({ length: 1000 }, (_, index) => `tenant-${index}.db`);
    await scene.stage.moveTo("bob");
    for (let from = 0; from < tenants.length; from += 50) {
      await runIn(scene, "drizzle", tenants.slice(from, from + 50), "CREATE TABLE t AS SELECT random() % 1000000");
    }
    const values = await runIn(scene, "drizzle", tenants, "SELECT * FROM t");
    const rows =
      "WITH RECURSIVE n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n LIMIT 2000) SELECT randomblob(1e5) AS b FROM n";
    await runIn(scene, "plain", ["large.db"], `CREATE TABLE t AS ${rows}`);
    // The far copy takes much longer, and the next owner answers no write without it.
    await scene.stage.untilInSync(RUN_MS_MAX);
    await Promise.all(BUN_SERVICES.map(async (service) => {
      for (const life of [1, 2, 3]) {
        await scene.stage.call("vps", service, "remove", { file: "again.db" });
        await runIn(scene, service, ["again.db"], `CREATE TABLE t AS SELECT ${life}`);
      }
    }));
    await faults.cutPower(scene, "bob");
    expect(await runIn(scene, "drizzle", tenants, "SELECT * FROM t")).toEqual(values);
    expect(await runIn(scene, "plain", ["large.db"], "SELECT sum(length(b)) FROM t")).toEqual([200e6]);
    for (const service of BUN_SERVICES) {
      expect(await runIn(scene, service, ["again.db"], "SELECT * FROM t")).toEqual([
        3,
      ]);
    }
  },
);
