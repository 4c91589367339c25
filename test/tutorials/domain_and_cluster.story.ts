/** The two tutorials that need servers: a VPS, and two boards behind a router. The second goes on where the first one ended. */
import { afterAll, beforeAll, describe, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { HomeNetwork } from "../harness/home_network.ts";
import { ADDRESSES, INTERNET_ADDRESS, lacksSsh } from "../harness/mod.ts";
import { Pebble } from "../https/fixtures/pebble.ts";
import { lacksPublicStage } from "../https/fixtures/public_stage.ts";
import { BlankServer } from "./fixtures/blank_server.ts";
import { connectSsh } from "./fixtures/connect_reader.ts";
import { Reader } from "./fixtures/reader.ts";

const HOST = "shop.example.com";
const DEV_URL = "http://shop-web.localhost:4000";
const RTT_MS = 30;
const TUTORIAL_MS_MAX = 10 * MINUTE;

/** Lets the reader's ssh reach the servers by name, and its curl reach the domain. */
function connect(reader: Reader, servers: readonly BlankServer[], authority: Pebble): void {
  connectSsh(reader, servers);
  const options = [`cacert ${authority.rootFile}`, `resolve ${HOST}:443:${ADDRESSES.vps}`];
  reader.write(".curlrc", [...options, "no-progress-meter", "fail-with-body", "max-time 60\n"].join("\n"));
}

describe.skipIf(lacksPublicStage() || lacksSsh() || lacksTools("unshare"))("a reader follows", () => {
  const cleanup = new AsyncDisposableStack();
  let reader: Reader, attic: BlankServer;

  beforeAll(async () => {
    const network = cleanup.use(await HomeNetwork.build([], RTT_MS, false));
    const internet = network.namespacePath("datacenter");
    const authority = cleanup.use(await Pebble.start(internet, INTERNET_ADDRESS));
    await authority.setAddresses(HOST, ADDRESSES.vps);
    const vps = cleanup.use(new BlankServer("vps", network, "vps", authority));
    attic = cleanup.use(new BlankServer("attic", network, "ann", authority));
    const cellar = cleanup.use(new BlankServer("cellar", network, "bob", authority));
    for (const server of [vps, attic, cellar]) await server.boot();
    reader = cleanup.use(new Reader(["nsenter", `--net=${internet}`]));
    connect(reader, [vps, attic, cellar], authority);
  });

  afterAll(() => cleanup.disposeAsync());

  test("web-application.md from cell new to HTTPS on a blank VPS", async () => {
    await reader.follow("start/web-application", {
      "Set up the server": async () => {
        await reader.type(`curl ${DEV_URL}/`, ["<h1>shop</h1>"]);
        await reader.type(`curl ${DEV_URL}/api/addNote -d '["On the laptop"]'`);
        await reader.pressCtrlC();
      },
    });
  }, TUTORIAL_MS_MAX);

  test("first-cluster.md, and loses no note with the board", async () => {
    await reader.follow("start/first-cluster", {
      "Pull the plug": () => attic.cutPower(),
      "Plug it back in": () => attic.boot(),
    });
  }, TUTORIAL_MS_MAX);
});
