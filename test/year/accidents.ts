/** The events of the year in which requests may fail. Each checks that service is back in time. */
import { HOUR, MINUTE, SECOND } from "../../lib/base/mod.ts";
import { IS_DEEP_SOAK } from "../../lib/base/testing/mod.ts";
import { until } from "../harness/mod.ts";
import type { Production } from "./production.ts";
import type { Server } from "./server.ts";
import { PATIENCE_MS } from "./year_stage.ts";

/** The manual states 30 s after the last node returns, and 15 to 20 s for a failover. */
const BACK_MS_MAX = 30 * SECOND;
/** Two minutes outlast the leases and `replace_after`. An hour also outlasts all back-offs, and the certificates. */
const OFFLINE_MS = IS_DEEP_SOAK ? HOUR : 2 * MINUTE;
const REPLACING = "cluster/replacing-a-machine";

/** Reboots a machine as the manual advises for a system update. */
export async function reboot(production: Production, server: Server): Promise<void> {
  const { stage } = production;
  await stage.cell(`drain ${server.hostname}`);
  await stage.type([`ssh root@${server.hostname} systemctl stop cell-nucleus`]);
  await server.cutPower();
  await server.boot();
  await production.expectService(BACK_MS_MAX, `the boot of ${server.hostname}`);
  await stage.cell("members", [`${server.hostname} ... alive ...`]);
  await stage.cell(`drain ${server.hostname} --undo`);
}

/** A board loses its power until the operator gets a message. */
export async function cutPowerOfBoard(production: Production, board: Server): Promise<void> {
  await loseBoard(production, board);
  await board.boot();
}

/** These machines lose their power together, and boot in this order. */
export async function cutPower(production: Production, servers: readonly Server[]): Promise<void> {
  await Promise.all(servers.map((server) => server.loseUnsyncedWrites()));
  for (const server of servers) await server.boot();
  await production.expectService(BACK_MS_MAX, `the boot of ${servers.map(({ hostname }) => hostname).join(", ")}`);
}

/** The provider gives the router a new public address. */
export async function changeAddress(production: Production): Promise<void> {
  production.stage.network.changePublicAddress();
  await production.expectService(BACK_MS_MAX, "the new address");
}

/** The home is offline. The VPS loses its data to the boards, but goes on serving the shop's page. */
export async function cutLine(production: Production): Promise<void> {
  const message = nextMessage(production);
  {
    using _cut = production.stage.network.cutLine();
    await Promise.all([message(), Bun.sleep(OFFLINE_MS)]);
    await production.shop.loadPage().catch((error) => production.faults.push(`the page without the home: ${error}`));
  }
  await production.expectService(BACK_MS_MAX, "the return of the line");
}

/**
 * An agent is frozen until the operator gets a message, while its workers run on.
 * If it is a board's agent, the sites must recover meanwhile.
 */
export async function stallAgent(production: Production, server: Server): Promise<void> {
  const message = nextMessage(production);
  const { stage } = production;
  const ssh = `ssh root@${server.hostname}`;
  const { pid } = JSON.parse((await stage.laptop.run(`${ssh} cell call nucleus status`)).stdout) as { pid: number };
  await stage.type([`${ssh} kill -STOP ${pid}`]);
  if (server !== stage.vps) {
    await production.expectService(BACK_MS_MAX, `the agent of ${server.hostname} stalled`, Date.now() + SECOND);
  }
  await message();
  await stage.type([`${ssh} kill -CONT ${pid}`]);
  await production.expectService(BACK_MS_MAX, `the agent of ${server.hostname} went on`);
}

/** A file fills a machine's disk until the operator gets a message. The other machines take its services over. */
export async function fillDisk(production: Production, { disk, hostname }: Server): Promise<void> {
  const message = nextMessage(production);
  await disk.fill();
  await message();
  await production.expectService(BACK_MS_MAX, `the message about the disk of ${hostname}`);
  disk.free();
}

/** A board's card dies, and a new board joins under the same name. */
export async function replaceBoard(production: Production, board: Server): Promise<void> {
  const { stage } = production;
  await loseBoard(production, board);
  await stage.install(board.hostname, "cid");
  const needsRecoveryKey = board.hostname === "attic" && stage.vps.hostname !== "vps";
  const names = {
    ...needsRecoveryKey && { "remove attic": "remove attic --recovery ~/key.txt" },
    "attic": board.hostname,
    "root@vps": `root@${stage.vps.hostname}`,
  };
  await stage.type(stage.recipe(REPLACING, "A board or its card has died", names));
  if (board.hostname === "attic") await stage.cell("members promote attic");
}

/** The VPS is gone for good. A new one at another address takes its place, from a backup or as a new node. */
export async function replaceVps(production: Production, fromBackup: boolean): Promise<void> {
  const { stage } = production;
  const reserved = await production.reservedForVps();
  const message = nextMessage(production);
  await stage.vps.loseUnsyncedWrites();
  await message();
  await stage.type(reserved.map((service) => `cell data takeover ${service} --yes --remote root@attic`));
  const vps = await stage.install(fromBackup ? "vps" : "vps2", "vps2");
  if (fromBackup) {
    const [install, copy, ...onServer] = stage.recipe(REPLACING, "Restoring a node from its backup");
    await stage.type([install!, copy!, `ssh root@vps '${onServer.join(" && ")}'`]);
  }
  await stage.type(stage.recipe(REPLACING, fromBackup ? "With a backup of the VPS" : "With another authority"));
  if (!fromBackup) {
    await stage.type(stage.recipe(REPLACING, "Retiring the lost node", { "takeover": "takeover --yes" }));
  }
  await stage.pointDomainsAt(vps, production.hosts);
  await Promise.all(production.hosts.map((host) => stage.cell(`domains renew ${host}`)));
  await production.expectService(BACK_MS_MAX, "the change of DNS");
  await production.untilRedundant();
  if (fromBackup) await stage.type(["ssh root@vps 'rm -r /var/lib/cell/copies/*/diverged-*'"]);
  for (const service of reserved) await stage.moveData(service, vps.hostname);
}

/** Somebody drops the shop's products. The operator gets the table back, and keeps the orders of the meantime. */
export async function dropTable(production: Production): Promise<void> {
  const { stage } = production;
  const remote = `--remote root@${stage.vps.hostname}`;
  const before = new Date(Date.now() - SECOND).toISOString().replace(/\.\d+/, "");
  await stage.type([`cell exec orders ${remote} -- sqlite3 -cmd ".timeout 5000" orders.db "DROP TABLE products"`]);
  const names = { "10:42": `${before} ${remote}`, "items": "products", "exec orders": `exec orders ${remote}` };
  await stage.type(stage.recipe("operating/backups", "Getting one table back", names));
  await production.expectService(BACK_MS_MAX, "the table was loaded");
}

async function loseBoard(production: Production, board: Server): Promise<void> {
  const message = nextMessage(production);
  const lostAtMs = Date.now();
  await board.loseUnsyncedWrites();
  await production.expectService(BACK_MS_MAX, `the loss of ${board.hostname}`, lostAtMs + SECOND);
  await message();
}

/** Returns a function that waits for the first notification after this call. */
function nextMessage({ stage: { webhook: { messages } } }: Production): () => Promise<unknown> {
  const { length } = messages;
  return () => until(() => messages.length > length, "a notification", PATIENCE_MS);
}
