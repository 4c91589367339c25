/** What keeps a preview from showing raw rows, and from deleting what is not its own. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import type { FleetStatus, SecretStatus, StageTerms } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const TCP = `[cell]\ncommand = [${
  JSON.stringify(Bun.which("python3"))
}, "-m", "http.server", "{port}", "-b", "127.0.0.1"]\n[cell.tcp]\n`;

const FILES = {
  "shop/cell.toml": '[app]\nname = "shop"\n',
  "shop/notes/cell.toml": '[cell]\nscrub = ["true"]\n',
  "shop/notes/notes.ts": "export const token = (): string => process.env.TOKEN ?? 'none';",
  "shop/orders/cell.toml": '[cell]\nscrub = ["./scrub.ts"]\nuses = ["index"]\n',
  "shop/orders/orders.ts": "export const ping = (): number => 1;",
  "shop/orders/scrub.ts": "await new Promise(() => setInterval(() => {}, 1000));",
  "shop/index/cell.toml": TCP,
  "shop/mailer/cell.toml": TCP,
};

let cluster: TestCluster;
let node: ClusterNode;

const notes = (stage: string): string[] => ["deploy", "shop/notes", "--stage", stage];
const FILL = ["--data-from", "production"];
const startedIn = async (stage: string): Promise<string[]> =>
  (await node.ask<FleetStatus>("fleet")).services.filter((one) => one.stage === stage && !one.isStopped)
    .map(({ name }) => name);

beforeAll(async () => {
  cluster = await TestCluster.start(1);
  node = cluster.nodes[0]!;
  for (const [name, text] of Object.entries(FILES)) node.write(name, text);
  await node.ok(["deploy", "shop"]);
  await node.ok(["exec", "notes", "--", "touch", "data.db"]);
}, 3 * MINUTE);
afterAll(() => cluster[Symbol.asyncDispose]());

test("the files of a removed stage are not replaced unasked", async () => {
  await node.ok(notes("staging"));
  await node.ok(["exec", "notes", "--stage", "staging", "--", "touch", "own.db"]);
  await node.ok(["rm", "--stage", "staging", "--app", "shop"]);
  const { exit, stderr } = await node.cell([...notes("staging"), ...FILL]);
  expect(stderr).toContain("notes--staging loses its own data");
  expect(exit).not.toBe(0);
}, 3 * MINUTE);

test("a later service whose scrub has not run is refused", async () => {
  await node.ok([...notes("late"), ...FILL]);
  await node.ok(notes("late"));
  expect((await node.cell(["deploy", "shop", "--stage", "late"])).stderr).toContain("never scrubbed");
}, 3 * MINUTE);

test("only the servers of a scrub run, and no command starts the others after its deploy has died", async () => {
  const stage = ["--stage", "killed"];
  const deploy = node.start(["deploy", "shop", ...stage, ...FILL]);
  await deploy.until(() => deploy.stderr.includes("orders--killed: scrub runs"), "the scrub", 2 * MINUTE);
  await deploy.kill();
  const duringScrub = await startedIn("killed");
  const refusals = [];
  for (const words of [["restart", "notes"], ["scale", "notes", "1"]]) {
    refusals.push((await node.cell([...words, ...stage])).stderr.includes("never scrubbed"));
  }
  expect({ duringScrub, refusals }).toEqual({ duringScrub: ["index--killed"], refusals: [true, true] });
  await node.ok(["secret", "set", "notes", "TOKEN", "--new", ...stage], { stdin: "any" });
  await node.cell(["rollback", "notes", "--yes", ...stage]);
  await node.cell(["rollback", "./shop", "--yes", ...stage]);
  expect((await startedIn("killed")).filter((name) => name !== "index--killed")).toEqual([]);
}, 3 * MINUTE);

test("an expiry leaves the waiting secrets of other applications", async () => {
  await node.ok(["secret", "set", "blog", "TOKEN", "--new", "--stage", "brief"], { stdin: "any" });
  await node.ok([...notes("brief"), "--expire", "1s"]);
  await until(async () => (await node.ask<StageTerms[]>("stageTerms", "brief")).length === 0, "the end", MINUTE);
  expect(await node.ask<SecretStatus[]>("secrets", "blog--brief")).toMatchObject([{ name: "TOKEN" }]);
}, 3 * MINUTE);

test("a running stage's own secret wins over a pattern, and a longer pattern over a shorter one", async () => {
  const set = (stage: string) => node.ok(["secret", "set", "notes", "TOKEN", "--stage", stage], { stdin: stage });
  const remove = (stage: string) => node.ok(["secret", "rm", "notes", "TOKEN", "--stage", stage]);
  const token = () => node.call<string>("notes", "token", "--stage", "pr-17");
  await set("pr-1*");
  await node.ok(notes("pr-17"));
  await set("pr-*");
  expect(await token()).toBe("pr-1*");
  await remove("pr-1*");
  expect(await token()).toBe("pr-*");
  await set("pr-17");
  await set("pr-*");
  await remove("pr-*");
  expect(await token()).toBe("pr-17");
}, 3 * MINUTE);
