/** @network the build installs packages */
import { expect, test } from "bun:test";
import { appendFileSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { RestoreReport } from "../../cmd/restore/run_restore.ts";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { lacksSeaweed, Seaweed } from "../data/fixtures/seaweed.ts";
import { PUBLIC_OPTIONS, publicPortIn } from "../gateway/public/public_setup.ts";
import { FREE_PORTS } from "../gateway/test_gateway.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { OwnAuthority } from "../https/fixtures/own_authority.ts";
import { startRegistry } from "../images/kit/mod.ts";
import { lacksImages, useStandIn } from "../import/add/images.ts";
import { KEY, restore } from "./fixtures.ts";

const HOST = "shop.example.com";
const PLACE = "s3://bucket/home";
const LOST_MS_MAX = 10 * SECOND;
const PROJECT = {
  "package.json": JSON.stringify({
    name: "shop",
    type: "module",
    scripts: { start: "node server.js" },
    dependencies: { pg: "8.16.3" },
  }),
  "server.js": `import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import pg from "pg";
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });
await db.query("CREATE TABLE IF NOT EXISTS orders (number int)");
mkdirSync("uploads", { recursive: true });
createServer(async ({ method, url }, response) => {
  if (method === "POST") {
    await db.query("INSERT INTO orders VALUES ($1)", [url.slice(1)]);
    writeFileSync("uploads" + url, "a picture");
    return response.end();
  }
  const rows = (await db.query("SELECT number FROM orders")).rows.map(({ number }) => number);
  response.end(JSON.stringify({ rows, uploads: readdirSync("uploads").map(Number), word: process.env["WO" + "RD"] }));
}).listen(process.env.PORT);`,
};
const CLOCK = `import { method } from "cell";
export const tick = method({ cron: "0 3 * * *" }, (): void => {});`;

interface Site {
  readonly rows: number[];
  readonly uploads: number[];
  readonly word: string;
}

test.skipIf(lacksImages() || lacksSeaweed())(
  "a site with PostgreSQL burns under load, and returns from a bucket with all but its last 10 s",
  async () => {
    await using s3 = new Seaweed();
    await using machines = TestCluster.ofHomes({ old: {}, next: {}, laptop: {} });
    const [old, next, laptop] = machines.nodes as [ClusterNode, ClusterNode, ClusterNode];
    const authority = await OwnAuthority.create();
    const visitor = async (node: ClusterNode): Promise<(path: string, method?: string) => Promise<Response>> => {
      await node.ok(["wait", "up", "gateway"]);
      const origin = `https://127.0.0.1:${publicPortIn((await node.ok(["logs", "gateway"])).stdout, "https")}`;
      const tls = { ca: authority.root, serverName: HOST };
      return (path, method = "GET") => fetch(origin + path, { method, headers: { host: HOST }, tls });
    };
    await old.up();
    {
      // The registry is gone before the drill and the restore.
      await using registry = await startRegistry();
      for (const [path, text] of Object.entries(PROJECT)) old.write(`shop/${path}`, text);
      // The package manager needs the user's mirrors and caches.
      const options = { cwd: join(old.folder, "shop"), env: { ...process.env, CELL_HOME: old.home } };
      await old.ok(["import"], options);
      const settings = join(options.cwd, "cell.toml");
      await Bun.write(
        settings,
        readFileSync(settings, "utf8").replace(
          /^\[cell\.http\]\n(?:hosts.*\n)?/m,
          `[cell.http]\nhosts = ["${HOST}"]\n`,
        ),
      );
      if (!/^\[cell\.data\]/m.test(readFileSync(settings, "utf8"))) appendFileSync(settings, "\n[cell.data]\n");
      await old.ok(["add", "postgres"], options);
      await useStandIn(registry, join(options.cwd, "cells/postgres/cell.toml"));
      await old.ok(["secret", "set", "shop", "WORD", "--new"], { stdin: "typed by hand" });
      await old.ok(["deploy", "gateway", ...FREE_PORTS, ...PUBLIC_OPTIONS]);
      const { cert, key } = await authority.issue(HOST);
      await old.ok(["domains", "cert", HOST, old.write("chain.pem", cert + key)]);
      await old.ok(["deploy", "."], options);
    }
    await old.deploy("clock", CLOCK, ["--observe", "0"]);
    await s3.ready();
    const envFile = old.write(".env.s3", Object.entries(s3.variables).map((pair) => pair.join("=")).join("\r\n"));
    expect((await old.ok(["backup", "--to", PLACE, "--env-file", envFile], { env: KEY })).stderr).toContain(
      "is complete",
    );

    const visit = await visitor(old);
    const acknowledged = new Map<number, number>();
    let isLoaded = true;
    const load = until(
      async () => {
        const number = acknowledged.size + 1;
        if (await visit(`/${number}`, "POST").then(({ ok }) => ok, () => false)) acknowledged.set(number, Date.now());
        return !isLoaded;
      },
      "the end of the load",
      8 * MINUTE,
    );
    const drill = ["restore", PLACE, "--env-file", envFile, "--drill", "--json"];
    const drilled: RestoreReport = JSON.parse((await laptop.ok(drill, { env: KEY })).stdout);
    expect(drilled.services.map(({ state }) => state)).toEqual(["up", "up", "up"]);
    await until(() => Date.now() - (acknowledged.get(20) ?? Infinity) > LOST_MS_MAX, "writes that must survive");
    const burntAtMs = Date.now();
    await old.kill();
    isLoaded = false;
    await load;
    rmSync(old.home, { recursive: true });

    expect((await restore(next, PLACE, "--env-file", envFile)).left[0]).toContain(`DNS records of ${HOST}`);
    const site = await (await (await visitor(next))("/")).json() as Site;
    const due = [...acknowledged].filter(([, atMs]) => atMs < burntAtMs - LOST_MS_MAX).map(([number]) => number);
    expect(site).toEqual({
      rows: expect.arrayContaining(due),
      uploads: expect.arrayContaining(due),
      word: "typed by hand",
    });
    expect((await next.ok(["events"])).stdout).toContain("clock.tick");
    console.log(
      `the last restored row was written ${burntAtMs - acknowledged.get(Math.max(...site.rows))!} ms before the end`,
    );
  },
  6 * MINUTE,
);
