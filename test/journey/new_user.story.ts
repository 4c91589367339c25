/**
 * A new user upgrades a cluster of the newest release, and uses PostgreSQL, a Compose application, a secret and the
 * cluster's backup together. Every machine reboots. Then the VPS burns while the home is offline, and the user types the
 * commands that Cell prints. Visitors write to every site all the time.
 *
 * @not in CI
 */
import { expect, test } from "bun:test";
import type { RestoreReport } from "../../cmd/restore/run_restore.ts";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { BINARY, lacksSsh, until } from "../harness/mod.ts";
import { lacksPublicStage } from "../https/fixtures/public_stage.ts";
import { startRegistry } from "../images/kit/mod.ts";
import { lacksImages } from "../import/add/images.ts";
import { NEWEST_RELEASE, releasedBinary, whyNoReleasedBinary } from "../release/fixtures/released_binary.ts";
import { Client } from "../year/client.ts";
import { PATIENCE_MS, YearStage } from "../year/year_stage.ts";
import { importAlbum, importShop, KeySite, PHOTOS, writeNotes, writeSensor } from "./sites.ts";

const BOARDS = ["attic", "cellar"];
const WITH_COPIES = ["notes", "shop-postgres", "db"];
/** The VPS answers writes for so long without its followers, so that only the backup has them. */
const OFFLINE_MS = 25 * SECOND;
const PLACE_PHOTO = `ssh root@vps 'mkdir ${PHOTOS}; echo a cat > ${PHOTOS}/cat.txt'`;

/** Runs a command line that has to succeed, and then each `cell move` that it advises. Returns all that it has printed. */
async function follow(stage: YearStage, line: string): Promise<string> {
  const { exit, stdout, stderr } = await stage.laptop.run(`${line} --remote root@vps`);
  expect(exit, `${line}:\n${stdout}${stderr}`).toBe(0);
  for (const [, move] of stderr.matchAll(/To change that: cell (move .*)/g)) await stage.cell(move!);
  return stdout + stderr;
}

/** Waits until each site confirms a write that begins after `sinceMs`. */
async function untilServed(clients: readonly Client[], sinceMs = Date.now()): Promise<void> {
  for (const client of clients) {
    const what = (): string => `${client.application.host}: ${client.history.at(-1)?.failure}`;
    await until(() => client.servedAfter(sinceMs), what, PATIENCE_MS);
  }
}

/** Checks that each site has all confirmed writes, except those that `mayBeLost` allows by their time. */
async function expectWrites(
  clients: readonly Client[],
  mayBeLost: (service: string, confirmedAtMs: number) => boolean = () => false,
): Promise<void> {
  for (const { application, history } of clients) {
    const confirmed = history.filter(({ key }) => key !== undefined);
    const stored = new Set(await application.storedKeys());
    const lost = confirmed.filter(({ key }) => !stored.has(key!));
    console.log(`${application.host}: ${lost.length} of ${confirmed.length} confirmed writes are lost`);
    expect(lost.filter(({ endedAtMs }) => !mayBeLost(application.service, endedAtMs))).toEqual([]);
  }
}

async function installNewestRelease(stage: YearStage, hosts: readonly string[]): Promise<void> {
  stage.installOnLaptop(await releasedBinary(NEWEST_RELEASE));
  await stage.pointDomainsAt(await stage.install("vps", "vps"), hosts);
  await stage.install("attic", "ann");
  await stage.install("cellar", "bob");
  await stage.laptop.type("cell setup root@vps --public");
  await Promise.all(BOARDS.map((name) => stage.laptop.type(`cell setup root@${name} --join root@vps`)));
  writeNotes(stage);
  await stage.cell("deploy notes");
  await stage.untilRedundant(["notes"]);
}

async function upgradeAndDeploy(stage: YearStage): Promise<void> {
  await using registry = await startRegistry(stage.network.namespacePath("vps"));
  stage.installOnLaptop(BINARY);
  await Promise.all([
    stage.cell("upgrade", ["vps", ...BOARDS].map((name) => `${name}: upgraded`)),
    importShop(stage, registry),
    importAlbum(stage, registry),
    stage.laptop.type(PLACE_PHOTO),
  ]);
  writeSensor(stage);
  await stage.cell(`secret set sensor TOKEN --new < ${stage.laptop.write("token", "sesame")}`);
  const deploys = ["shop", "album", "sensor --keep 1 --where node=attic"];
  await Promise.all(deploys.map((args) => follow(stage, `cell deploy ${args}`)));
}

async function rebootEach(stage: YearStage, clients: readonly Client[]): Promise<void> {
  for (const name of [...BOARDS, "vps"]) {
    await stage.laptop.type(`ssh root@${name} systemctl stop cell-nucleus`);
    await stage.server(name).loseUnsyncedWrites();
    await stage.server(name).boot();
    await untilServed(clients);
    await stage.untilRedundant(WITH_COPIES);
  }
  stage.network.switchOff("router");
  await untilServed(clients.filter(({ application }) => application.service === "db"));
  stage.network.switchOn("router");
  await untilServed(clients);
  await stage.untilRedundant(WITH_COPIES);
}

/** Restores a new VPS at the old address, and follows the steps that are left. */
async function restoreVps(stage: YearStage, key: string): Promise<RestoreReport> {
  stage.vps = await stage.install("vps", "vps");
  await stage.laptop.type("cell setup root@vps --public");
  const restore = `CELL_BACKUP_KEY=${key} cell restore ${stage.backupFolder} --yes --json`;
  const { exit, stdout, stderr } = await stage.laptop.run(`ssh root@vps ${restore}`);
  console.log(stderr);
  expect(exit).toBe(0);
  const report: RestoreReport = JSON.parse(stdout);
  expect(report.uncovered).toEqual([]);
  const takeovers = report.left.flatMap((step) => /^If \S+ still waits .*: (cell .*)/.exec(step)?.[1] ?? []);
  for (const line of takeovers) console.log(await follow(stage, `${line} --yes`));
  return report;
}

/** Moves away each folder that `cell health` names, until it has nothing left to say. */
async function tidyUntilHealthy({ laptop }: YearStage): Promise<void> {
  let output = "";
  const isClean = async (): Promise<boolean> => {
    const { stdout, stderr } = await laptop.run("cell health --all --remote root@vps");
    output = stdout + stderr;
    for (const [, node, folder] of output.matchAll(/node (\w+): .*? are in (\S+\/diverged-\S+)\. /g)) {
      // A finding outlasts its folder for a moment.
      await laptop.type(`ssh root@${node} 'test ! -e ${folder} || mv ${folder} /var/lib'`);
    }
    return output === "healthy\n";
  };
  await until(isClean, () => `a clean report:\n${output}`, PATIENCE_MS);
}

const isSkipped = lacksPublicStage() || lacksSsh() || lacksImages() || lacksTools("unshare", "mkfs.ext4", "busybox") ||
  whyNoReleasedBinary(NEWEST_RELEASE) !== undefined;

test.skipIf(isSkipped)("an upgraded cluster survives reboots and the loss of its VPS", async () => {
  await using stage = await YearStage.start();
  const notes = new KeySite(stage, "notes", "notes");
  const shop = new KeySite(stage, "shop", "shop-postgres");
  const album = new KeySite(stage, "album", "db");
  const sensor = new KeySite(stage, "sensor", "sensor");
  await installNewestRelease(stage, [notes, shop, album, sensor].map(({ host }) => host));
  await using visitors = new AsyncDisposableStack();
  const clients = [visitors.use(new Client(notes))];
  await upgradeAndDeploy(stage);
  clients.push(...[shop, album, sensor].map((site) => visitors.use(new Client(site))));
  const [key] = /^(?:[0-9a-f]{8}-?){5}$/m.exec(await follow(stage, `cell backup --to ${stage.backupFolder}`))!;
  await stage.untilRedundant(WITH_COPIES);
  await rebootEach(stage, clients);
  await expectWrites(clients);

  stage.network.switchOff("router");
  const offlineAtMs = Date.now();
  const stayingUp = clients.filter(({ application }) => application === shop || application === album);
  await untilServed(stayingUp, offlineAtMs + OFFLINE_MS);
  await stage.vps.cutPower();
  const burntAtMs = Date.now();
  stage.network.switchOn("router");
  const { services } = await restoreVps(stage, key);
  await untilServed(clients);
  await expectWrites(clients, (service, confirmedAtMs) => {
    const announcedMs = Date.parse(String(services.find(({ name }) => name === service)!.dataAt));
    const staysUp = stayingUp.some(({ application }) => application.service === service);
    return staysUp && confirmedAtMs > announcedMs && confirmedAtMs <= burntAtMs;
  });
  expect([await sensor.get("/secret"), await album.get("/photos/cat.txt")]).toEqual(["sesame", "a cat\n"]);
  for (const service of WITH_COPIES) await stage.cell(`data ${service}`, ["... in sync ...", "... in sync ..."]);
  await tidyUntilHealthy(stage);
  for (const { application: { service } } of stayingUp) await stage.cell(`data ${service}`, ["vps owner ..."]);
}, 20 * MINUTE);
