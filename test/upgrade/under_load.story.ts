/** @exclusive because its clients keep the cores busy */
import { expect, test } from "bun:test";
import { chmodSync, chownSync, statSync } from "node:fs";
import { MINUTE } from "../../lib/base/mod.ts";
import { IS_SOAK } from "../../lib/base/testing/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { makeCertificate } from "../gateway/public/public_setup.ts";
import { BINARY, HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";
import { install, untilHealthy } from "../release/fixtures/upgrade_methods.ts";
import { failingUnder, otherBuild, runs } from "./binaries.ts";

const PING = `export const ping = (): string => "pong";`;
/** A call to a board that is in flight whenever an agent restarts. */
const SLOW = `export const ping = (): Promise<void> => Bun.sleep(3000);`;
const ORDERS = `import { Database } from "bun:sqlite";
const db = new Database("orders.db");
db.run("PRAGMA busy_timeout = 5000; CREATE TABLE IF NOT EXISTS orders (id)");
export function ping(): void { db.run("INSERT INTO orders VALUES (1)"); }
export const count = (): number => db.query("SELECT id FROM orders").all().length;`;

const [WRITE_PAUSE_MS, CALL_PAUSE_MS] = IS_SOAK ? [0, 50] : [200, 200];
/** Posts to the gateway until the file `stop` exists, and prints the result. Four clients write. */
const LOAD = `const answered = {}, failures = [], host = "shop.example.com";
const tls = { serverName: host, rejectUnauthorized: false };
await Promise.all(["picky", "slow", "thumbs", "billing", ...Array(4).fill("orders")].map(async (name) => {
  const pauseMs = name === "orders" ? ${WRITE_PAUSE_MS} : ${CALL_PAUSE_MS};
  for (answered[name] = 0; !await Bun.file("stop").exists(); await Bun.sleep(pauseMs)) {
    const failure = await fetch("https://127.0.0.1/" + name, { method: "POST", headers: { host }, tls, keepalive: false })
      .then(async (response) => response.ok ? undefined : await response.text(), String);
    if (failure === undefined) answered[name]++;
    else failures.push(new Date().toISOString() + " " + name + ": " + failure);
  }
}));
console.log(JSON.stringify({ answered, failures }));`;
const WEB = `${
  ["picky", "slow", "thumbs", "billing", "orders"].map((name) => `import * as ${name} from "cell:${name}";`).join("\n")
}
const calls: Record<string, () => Promise<unknown>> =
  { "": async () => {}, picky: () => picky.ping(), slow: () => slow.ping(), thumbs: () => thumbs.ping(), billing: () => billing.ping(), orders: () => orders.ping() };
export default { fetch: (request: Request) => calls[new URL(request.url).pathname.slice(1)]!()
  .then(() => new Response("ok"), (error) => new Response(String(error), { status: 500 })) };`;

test.skipIf(whyNoHomeStage() !== undefined)(
  `three nodes under load lose no request to an upgrade${IS_SOAK ? ", nor to a broken binary" : ""}`,
  async () => {
    await using stage = await HomeStage.start();
    const { nodes } = stage.cluster;
    const vps = stage.node("vps");
    const ann = stage.node("ann");
    for (const node of nodes) {
      const enter = node.command.slice(0, -1);
      await node.ok(["down"]);
      install(node, BINARY);
      chownSync(node.command[0]!, statSync(node.home).uid, statSync(node.home).gid);
      node.command = [...enter, ...node.command];
      await node.up();
    }
    const good = otherBuild(vps.folder, 1);
    const bad = otherBuild(vps.folder, 2);
    await untilHealthy(vps, "--all");
    await untilNodeSpecsKnown(nodes);
    await vps.ok(["deploy", "consensus", "--instances", "3"]);
    await ann.deploy("picky", PING);
    await ann.deploy("slow", SLOW);
    await vps.deploy("thumbs", failingUnder(bad), ["--keep", "every-node"]);
    await vps.deploy("billing", PING, ["--keep", "exactly-one"]);
    vps.write("orders/index.ts", ORDERS);
    vps.write("orders/cell.toml", "[cell.data]\ncopies = 3\n");
    await vps.ok(["deploy", "orders"]);
    vps.write("web/index.ts", WEB);
    vps.write("web/cell.toml", `[cell.http]\nhosts = ["shop.example.com"]\n`);
    await vps.ok(["deploy", "web"]);
    await vps.ok(["deploy", "gateway", "--public", "--public-rate=0", "--acme-url=https://127.0.0.1:1/dir"]);
    const { chain, key } = makeCertificate(vps.folder, "shop.example.com");
    chmodSync(key, 0o644);
    await vps.ok(["domains", "cert", "shop.example.com", chain, key]);
    await untilHealthy(vps, "--all");

    const enter = ["nsenter", `--net=${stage.network.namespacePath("vps")}`];
    await using load = Bun.spawn([...enter, process.execPath, "-e", LOAD], {
      cwd: vps.folder,
      env: { PATH: process.env["PATH"] },
    });
    await until(async () => await vps.call<number>("orders", "count") > 0, "the first order");
    if (IS_SOAK) {
      expect((await vps.cell(["upgrade", "--from", bad])).stderr).toContain("was put back");
      for (const node of nodes) expect(await runs(node, BINARY), node.name).toBe(true);
    }
    await vps.ok(["upgrade", "--from", good]);
    vps.write("stop", "");
    const { answered, failures } = await new Response(load.stdout).json() as {
      answered: { orders: number };
      failures: string[];
    };
    if (IS_SOAK) console.log("answered requests:", answered);
    expect(failures).toEqual([]);
    expect(await vps.call<number>("orders", "count")).toBe(answered.orders);
    for (const node of nodes) {
      expect(await runs(node, good), node.name).toBe(true);
      // Otherwise the guard has not waited for the node's member of the store.
      expect(await Bun.file(`${node.home}/upgrade/before.json`).json()).toMatchObject({ isInStore: true });
    }
  },
  15 * MINUTE,
);
