/** Each function cuts the power of one machine in the middle of something, while customers order. */
import { expect } from "bun:test";
import { watch } from "node:fs";
import { join } from "node:path";
import { until } from "../harness/mod.ts";
import type { Client } from "../year/client.ts";
import { PATIENCE_MS } from "../year/year_stage.ts";
import { untilDone } from "./deploys.ts";
import { DATABASE, writeDockerfile } from "./shop_project.ts";
import { ShopSite } from "./shop_site.ts";
import type { WholeStage } from "./whole_stage.ts";

/** The node that builds the Dockerfile goes off. All have the same memory, so that is the first by name. */
export async function cutDuringBuild(stage: WholeStage, customers: Client): Promise<void> {
  const prices = stage.provider.hold("spring");
  writeDockerfile(stage.laptop, "spring");
  const deploy = stage.startAsTeammate("deploy .");
  await deploy.until(() => deploy.stderr.includes("/spring"), "the build's download", PATIENCE_MS);
  await prices.reached();
  expect(deploy.stderr).toMatch(/building for \S+ on attic/);
  await outage(stage, customers, "attic");
  prices.release();
  if (await deploy.exited() !== 0) await stage.teammate("deploy .");
  expect(await new ShopSite(stage).get("/")).toStartWith("spring");
}

/** The owner of PostgreSQL's data goes off while the database accepts two passwords. */
export async function cutDuringRotation(stage: WholeStage, customers: Client): Promise<void> {
  const password = async (): Promise<string> =>
    new URL((await stage.teammate("exec orders -- printenv DATABASE_URL")).stdout).password;
  await stage.year.moveData(DATABASE, "vps2");
  const before = await password();
  const rotation = stage.startAsTeammate("db rotate-password");
  await rotation.until(() => rotation.stderr.includes("its users get the new password"), "the rotation", PATIENCE_MS);
  await outage(stage, customers, "vps2");
  if (await rotation.exited() !== 0) await stage.teammate("db rotate-password");
  expect(await password()).not.toBe(before);
  expect((await stage.teammate("secret ls")).stdout).not.toContain("_CELL_");
}

/** The backup's writer goes off when it has begun to store a piece of a state. */
export async function cutDuringBackup(stage: WholeStage, customers: Client): Promise<void> {
  let isWriting = false;
  const watcher = watch(join(stage.year.backupFolder, "cluster/pieces"), () => void (isWriting = true));
  await until(() => isWriting, "the writer's next upload").finally(() => watcher.close());
  await outage(stage, customers, "vps");
  await stage.untilBackedUp();
}

/** The owner of the runs goes off after the provider has charged, and before its answer. */
export async function cutDuringStep(stage: WholeStage, customers: Client): Promise<void> {
  const id = "interrupted-order";
  await stage.year.moveData("orders", "cellar");
  const charge = stage.provider.hold(id);
  await new ShopSite(stage).write(id);
  await charge.reached();
  await outage(stage, customers, "cellar", charge.release);
  await untilDone(stage, id);
  expect(stage.provider.chargesOf(id).length).toBeGreaterThan(1);
}

/** The orders that the shop has answered up to a time. */
export function answeredOrders({ history }: Client, untilMs = Infinity): string[] {
  return history.flatMap(({ key, endedAtMs }) => key !== undefined && endedAtMs <= untilMs ? [key] : []);
}

/** Cuts a machine's power, and boots it once the others take orders without it. */
async function outage({ year }: WholeStage, customers: Client, name: string, whileOff?: () => void): Promise<void> {
  const server = year.server(name);
  await server.loseUnsyncedWrites();
  const cutAtMs = Date.now();
  whileOff?.();
  const what = (): string => `an order without ${name}: ${customers.history.at(-1)?.failure}`;
  const servedAtMs = await until(() => customers.servedAfter(cutAtMs), what, PATIENCE_MS);
  console.log(`without ${name}, the shop took an order after ${servedAtMs - cutAtMs} ms`);
  await server.boot();
  await year.untilRedundant(["notes", "orders", DATABASE]);
}
