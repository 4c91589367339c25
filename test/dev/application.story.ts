import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { processesOf, type Running, until } from "../harness/mod.ts";
import { DevMachine } from "./dev_machine.ts";

const STEP_MS_MAX = 180_000;
const machine = new DevMachine();
const taken = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: () => new Response("taken") });
let dev: Running;

const ORDERS = `import { appendFileSync, readFileSync } from "node:fs";
import { method } from "cell";
import { read, write } from "cell:consensus";
import { WORD } from "../shared/word.ts";
export const onHello = method({ on: "hello" }, (text: string) => appendFileSync("rows", text));
export function rows(): string { return readFileSync("rows", "utf8"); }
export function word(): string { return WORD + " " + process.env.KEY; }
export async function stored(): Promise<string> {
  await write({ key: "color", value: "blue" });
  return String((await read({ key: "color" }))?.value);
}
`;
const API = `import { event } from "cell";
import * as orders from "cell:orders";
const hello = event<string>("hello");
await hello("greeted ");
export async function word(): Promise<string> { return await orders.word(); }
export function variables(): string { return process.env.KEY + " " + process.env.COLOR; }
export async function tcp(): Promise<string> { return (await fetch("http://127.0.0.1:" + process.env.DB_PORT)).text(); }
`;

beforeAll(async () => {
  machine.save({
    "cell.toml": "[app]\n",
    ".env": "KEY=one\nCOLOR=red\nCELL_REMOTE=127.0.0.1\n",
    "shared/word.ts": 'export const WORD = "first";',
    "orders/cell.toml":
      `[cell]\nsecrets = ["KEY"]\nbefore_release = ["./migrate.ts"]\n[cell.data]\nmin_copies = 2\nbackup = "${machine.folder}/backup"\n`,
    "orders/index.ts": ORDERS,
    "orders/migrate.ts": 'import fs from "node:fs"; fs.appendFileSync("rows", "migrated "); console.log("migrating");',
    "api/cell.toml": '[cell]\nuses = ["db"]\n[cell.http]\nhosts = ["shop.test"]\npath = "/api"\nmethods = "/api"\n',
    "api/index.ts": API,
    "db/cell.toml": "[cell.tcp]\n",
    "db/index.ts":
      'Bun.serve({ hostname: "127.0.0.1", port: process.env.PORT, fetch: () => new Response("from db") });',
    "web/cell.toml": '[cell]\nbuild = ["sh", "build.sh"]\n[cell.http]\nhosts = ["shop.test"]\nstatic = "dist"\n',
    "web/build.sh": "mkdir -p dist; cp page.txt dist/index.html; echo built; echo $$ >stamp.txt",
    "web/page.txt": "page one",
    "nightly/cell.toml": '[cell]\ncommand = ["echo", "good night"]\ncron = "@yearly"\n',
    "idler/cell.toml": '[cell]\ncommand = ["sleep", "1000"]\n',
    "broken/cell.toml": "",
    "broken/index.ts": "export function ping(: string {",
  });
  dev = await machine.dev([], { PORT: String(taken.port), CELL_REMOTE: "-no-host", CELL_STAGE: "staging" });
}, STEP_MS_MAX);

afterAll(async () => {
  await taken.stop(true);
  await machine[Symbol.asyncDispose]();
}, STEP_MS_MAX);

async function untilPage(path: string, text: string, method = "GET"): Promise<void> {
  const { host, port } = new URL(/http:\/\/shop\.test\.localhost:\d+/.exec(dev.stderr)![0]);
  const get = async () => (await fetch(`http://127.0.0.1:${port}${path}`, { method, headers: { host } })).text();
  await until(async () => (await get()).includes(text), () => `${text} at ${path}\n${dev.stderr}`);
}

test("every kind of service runs beside one that fails", async () => {
  expect(dev.stderr).toContain("6 services up, and broken failed");
  await untilPage("/", "page one");
  await untilPage("/api/word", "first one", "POST");
  await machine.untilAnswer("api", "tcp", "from db");
  await machine.untilAnswer("api", "variables", "undefined red");
  await machine.untilAnswer("orders", "rows", "migrated greeted");
  await machine.untilSaid("migrating");
  await machine.untilAnswer("orders", "stored", "blue");
  expect((await machine.inDev("lock", "job", "--", "true")).exit).toBe(0);
  expect((await machine.inDev("events", "run", "nightly.run")).exit).toBe(0);
  await machine.untilSaid("nightly | good night");
  await machine.untilSaid("web | built");
}, STEP_MS_MAX);

test("the dashboard needs the token of its link, and a site's internal name needs none", async () => {
  const { origin, searchParams } = new URL(/dashboard: (\S+)/.exec(dev.stderr)![1]!);
  expect((await fetch(`${origin}/metrics`)).status).toBe(401);
  expect((await fetch(`${origin}/metrics?access_token=${searchParams.get("token")}`)).status).toBe(200);
  expect((await fetch(origin, { headers: { host: "web.localhost" } })).status).toBe(200);
}, STEP_MS_MAX);

test("its state stays in the project, and a second one is refused", async () => {
  expect([machine.home, join(machine.folder, "backup")].filter(existsSync)).toEqual([]);
  expect(readFileSync(join(machine.devHome, ".gitignore"), "utf8")).toBe("*\n");
  expect(dev.stderr).toContain("env -u CELL_REMOTE -u CELL_STAGE CELL_HOME=");
  expect((await machine.cell(["dev", machine.root])).stderr).toContain(`as pid ${dev.pid}`);
}, STEP_MS_MAX);

test("it notices shared imports, .env, types, cell.toml, and folders that come and go", async () => {
  machine.save({ "shared/word.ts": 'export const WORD = "second";' });
  await machine.untilAnswer("api", "word", "second one");
  machine.save({ ".env": "COLOR=red\n" });
  await machine.untilSaid("orders | error: [cell] secrets: write KEY=...");
  machine.save({ ".env": "KEY=two\nCOLOR=red\n" });
  await machine.untilAnswer("api", "word", "second two");
  machine.save({ "api/index.ts": `${API}export async function added(): Promise<string> { return orders.added(); }` });
  machine.save({ "orders/index.ts": `${ORDERS}export function added(): string { return "new method"; }` });
  await machine.untilAnswer("api", "added", "new method");

  const ping = 'export function ping(): string { return "pong " + process.env.MOOD; }';
  machine.save({ "broken/index.ts": `${ping}\nthrow new Error("no start");` });
  await machine.untilSaid("no start");
  machine.save({ "broken/index.ts": ping, "more/late/cell.toml": "[cell", "more/late/index.ts": ping });
  await machine.untilAnswer("broken", "ping", "pong");
  await machine.untilSaid("more/late | error:");
  machine.save({ "more/late/cell.toml": '[cell.env]\nMOOD = "glad"\n' });
  await machine.untilAnswer("late", "ping", "pong glad");
  rmSync(join(machine.root, "more"), { recursive: true });
  await machine.untilSaid("late | removed");
}, STEP_MS_MAX);

test("a build's output starts no further builds, and its source does", async () => {
  expect(dev.stderr.match(/running sh build\.sh/g)).toHaveLength(2);
  machine.save({ "web/page.txt": "page two" });
  await untilPage("/", "page two");
}, STEP_MS_MAX);

test("nothing survives kill -9, not even a build", async () => {
  machine.save({ "web/build.sh": "echo hanging; sleep 1000" });
  await machine.untilSaid("web | hanging");
  await dev.kill();
  await until(() => processesOf(machine.devHome).length === 0, "all processes to end");
}, STEP_MS_MAX);
