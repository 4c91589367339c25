/** Types the manual's two recipes for a lost VPS. The new server has another address, and both boards are behind NAT. */
import { describe, test } from "bun:test";
import { IS_SOAK, lacksTools, SOAK_LIMIT_MS } from "../../lib/base/testing/mod.ts";
import { HomeNetwork } from "../harness/home_network.ts";
import { ADDRESSES, type HomeMachine, INTERNET_ADDRESS, lacksSsh } from "../harness/mod.ts";
import { Pebble } from "../https/fixtures/pebble.ts";
import { lacksPublicStage } from "../https/fixtures/public_stage.ts";
import { recipe } from "../recipes/manual.ts";
import { BlankServer } from "./fixtures/blank_server.ts";
import { connectSsh } from "./fixtures/connect_reader.ts";
import { Reader } from "./fixtures/reader.ts";

const HOST = "shop.example.com";
const RTT_MS = 30;

/** The commands of a section of the manual, for servers that have no user but root and no sudo. */
function commandsOf(heading: string): string[] {
  return recipe("cluster/replacing-a-machine", heading)
    .map((line) => line.replace("pi@", "root@").replace("sudo -u cell", "runuser -u cell --"));
}

async function untilRedundant(reader: Reader, host: string): Promise<void> {
  const voter = "... voter answers ...";
  await reader.type(`cell consensus members --remote ${host}`, ["... leader answers ...", voter, voter]);
  await reader.type(`cell data shop-notes --remote ${host}`, ["... owner ...", "... in sync ...", "... in sync ..."]);
  await reader.type(`cell health --all --remote ${host}`);
}

/** Builds the tutorial's cluster, and swaps its VPS for a blank server. After `replace`, that server has to serve the shop. */
async function loseVps(newName: string, replace: (reader: Reader) => Promise<void>): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const network = cleanup.use(await HomeNetwork.build([], RTT_MS, false));
  const internet = network.namespacePath("datacenter");
  const authority = cleanup.use(await Pebble.start(internet, INTERNET_ADDRESS));
  const reader = cleanup.use(new Reader(["nsenter", `--net=${internet}`]));
  const boot = async (name: string, place: HomeMachine): Promise<BlankServer> => {
    const server = cleanup.use(new BlankServer(name, network, place, authority));
    await server.boot();
    return server;
  };
  const vps = await boot("vps", "vps");
  const boards = [await boot("attic", "ann"), await boot("cellar", "bob"), await boot("spare", "cid")];
  connectSsh(reader, [vps, ...boards]);
  await authority.setAddresses(HOST, ADDRESSES.vps);
  await reader.type("cell setup root@vps --public");
  for (const board of ["attic", "cellar"]) await reader.type(`cell setup root@${board} --join root@vps`);
  await reader.type("cell new --app shop");
  const http = `[cell.http]\nmethods = "/api"\nhosts = ["${HOST}"]\n`;
  reader.write("shop/web/cell.toml", `[cell]\nname = "shop-web"\nentry = "web.ts"\n${http}`);
  await reader.type("cell deploy shop --remote root@vps");
  await reader.type("cell scale shop-web 3 --remote root@vps");
  await untilRedundant(reader, "root@vps");
  for (const line of commandsOf("Before you lose a machine")) await reader.type(line);
  await reader.type("cell call shop-notes add 'After the backup' --remote root@vps");
  // A removal replaces the gossip key, so the backup's key is outdated, as it would be a day later.
  await reader.type("cell setup root@spare --join root@vps");
  await reader.type("cell members remove spare --remote root@vps");
  await untilRedundant(reader, "root@vps");

  await vps.cutPower();
  await reader.type("cell members --remote root@attic", ["vps ... failed ..."]);
  connectSsh(reader, [await boot(newName, "vps2"), ...boards]);
  await authority.setAddresses(HOST, ADDRESSES.vps2);
  await replace(reader);

  await reader.type("cell members --remote root@cellar", [`${newName} ... alive ${ADDRESSES.vps2}...`]);
  await untilRedundant(reader, `root@${newName}`);
  const curl = `curl -sS -m 60 --cacert ${authority.rootFile} --resolve ${HOST}:443:${ADDRESSES.vps2}`;
  await reader.type(`${curl} https://${HOST}/api/listNotes -d '[]'`, ['["After the backup"]']);
}

describe.skipIf(!IS_SOAK || lacksPublicStage() || lacksSsh() || lacksTools("unshare"))("a lost VPS is replaced", () => {
  test("through another authority", () =>
    loseVps("vps2", async (reader) => {
      for (const line of ["With another authority", "Retiring the lost node"].flatMap(commandsOf)) {
        await reader.type(line);
      }
    }), SOAK_LIMIT_MS);

  test("from its backup", () =>
    loseVps("vps", async (reader) => {
      const [install, copy, ...onServer] = commandsOf("Restoring a node from its backup");
      const lines = [install!, copy!, `ssh root@vps '${onServer.join(" && ")}'`];
      for (const line of [...lines, ...commandsOf("With a backup of the VPS")]) await reader.type(line);
    }), SOAK_LIMIT_MS);
});
