/** A stage beside production, on two nodes: no call, event, schedule, secret, key or row crosses. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import type { FleetStatus, ScheduleStatus } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { writeShop } from "./stage_fixture.ts";

const STAGE = ["--stage", "pr-17"];

let cluster: TestCluster;
let ann: ClusterNode;
let bob: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: {} });
  ann = cluster.node("ann");
  bob = cluster.node("bob");
  await ann.ok(["deploy", "consensus"]);
  await bob.deploy("billing", 'export const token = (): string => "billing";');
  writeShop(ann);
  await ann.ok(["secret", "set", "orders", "TOKEN", "--new"], { stdin: "live" });
  await ann.ok(["secret", "set", "orders", "TOKEN", "--new", ...STAGE], { stdin: "trial" });
  for (const stage of [[], STAGE]) await ann.ok(["deploy", ".", ...stage], { cwd: join(ann.folder, "shop") });
}, 4 * MINUTE);
afterAll(() => cluster[Symbol.asyncDispose]());

const rows = (...stage: string[]) => ann.call<string[]>("orders", "rows", ...stage);
const untilRow = (row: string, ...stage: string[]) => until(async () => (await rows(...stage)).includes(row), row);
const refusal = async (...args: string[]) => (await ann.cell(args)).stderr;
const eventsIn = async (list: string, ...stage: string[]) =>
  (await ann.json<{ event: string }[]>(["events", list, "--json", ...stage])).map(({ event }) => event).sort();
const schedules = async () =>
  (await ann.json<{ schedules: ScheduleStatus[] }>(["events", "--json", ...STAGE])).schedules;
const serviceNames = async (...stage: string[]) =>
  (await ann.json<FleetStatus>(["status", "--all", "--json", ...stage])).services.map(({ name }) => name).sort();

/** The output of a child of the stage's web. One that does not know its stage stands for an old client. */
const child = (knowsStage: boolean, ...words: string[]) =>
  bob.call<string>("web", "child", `words:=${JSON.stringify(words)}`, `knowsStage:=${knowsStage}`, ...STAGE);

test("calls, events, schedules and rows stay on their side", async () => {
  await ann.ok(["call", "web", "buy", "real"]);
  await bob.ok(["call", "web", "buy", "trial"], { env: { CELL_STAGE: "pr-17" } });
  await ann.ok(["events", "run", "orders", ...STAGE]);
  await untilRow("event real");
  await untilRow("event trial", ...STAGE);
  await untilRow("nightly", ...STAGE);
  expect(await rows()).toEqual(["event real", "real from web"]);
  expect(await rows(...STAGE)).toEqual(["event trial", "nightly", "trial from web"]);
  expect(await eventsIn("delayed")).toEqual(["placed", "placed--pr-17"]);
  expect(await eventsIn("delayed", ...STAGE)).toEqual(["placed--pr-17"]);
  expect(await serviceNames(...STAGE)).toEqual(["db--pr-17", "orders--pr-17", "web--pr-17"]);
}, 2 * MINUTE);

test("so do secrets, used ports, keys and locks", async () => {
  expect(await ann.call<string>("web", "tokenOf", "orders")).toBe("live");
  expect(await bob.call<string>("web", "tokenOf", "orders", ...STAGE)).toBe("trial");
  expect([await ann.call("web", "banner"), await bob.call("web", "banner", ...STAGE)]).toEqual(["production", "stage"]);
  expect(await ann.call<string[]>("web", "keys", "shop")).toEqual(["shop/last=real"]);
  expect(await bob.call<string[]>("web", "keys", "a", ...STAGE)).toEqual(["shop/last=trial"]);
  const inner = [ann.binary, "lock", "job", "--no-wait", ...STAGE, "--", ann.binary, "kv", "get", "shop/last"];
  expect((await ann.ok(["lock", "job", "--", ...inner])).stdout.trim()).toBe("trial");
}, 2 * MINUTE);

test("only a shared name leads to production", async () => {
  expect(await bob.call<string>("web", "tokenOf", "rates", ...STAGE)).toBe("shared");
  expect(await refusal("call", "web", "tokenOf", "billing", ...STAGE)).toContain("no service named billing--pr-17");
}, 2 * MINUTE);

test("a child process is in the stage, and one that does not know it is kept out of production", async () => {
  expect(await child(true, bob.binary, "call", "orders", "token")).toContain("trial");
  const executed = await ann.ok(["exec", "orders", ...STAGE, "--", "sh", "-c", "echo $CELL_STAGE $TOKEN"]);
  expect(executed.stdout.trim()).toBe("pr-17 trial");
  for (const words of [["call", "billing", "token"], ["call", "web", "banner"]]) {
    expect(await child(false, bob.binary, ...words)).toContain("belongs to the stage pr-17");
  }
  expect(await child(false, bob.binary, "kv", "get", "shop/last")).toBe("trial");
  const [mapped, unmapped] = await Promise.all([true, false].map((knows) => child(knows, bob.binary, "kv", "ls")));
  expect(unmapped).toBe(mapped!);
  await child(false, bob.binary, "publish", "placed", "text=old");
  await untilRow("event old", ...STAGE);
  expect(await rows()).not.toContain("event old");
}, 2 * MINUTE);

test.skipIf(lacksTools("python3"))("a generated client follows the stage of its process", async () => {
  await bob.ok(["generate", "orders", "--output", `${bob.home}/data/web--pr-17/orders_client.py`, ...STAGE]);
  const code = "import orders_client; print(orders_client.OrdersClient().token())";
  expect(await child(true, "python3", "-B", "-c", code)).toBe("trial");
  expect(await child(false, "python3", "-B", "-c", code)).toContain("belongs to the stage pr-17");
}, 2 * MINUTE);

test("one service is deployed with the overrides of its application", async () => {
  expect((await ann.ok(["deploy", "shop/db", ...STAGE])).stderr).toContain(
    "db--pr-17 has this code and these settings already",
  );
}, 2 * MINUTE);

test("a gateway's token is for the services of the stage", async () => {
  const create = ["gateway", "token", "create", "--json", ...STAGE, "--service"];
  expect(await ann.json<object>([...create, "orders"])).toMatchObject({ services: ["orders--pr-17"] });
  expect(await refusal(...create, "*")).toContain("would reach production");
}, 2 * MINUTE);

test("bad input changes nothing", async () => {
  const before = await serviceNames();
  expect(await refusal("rm", "orders", "--stage", "")).toContain("--stage: the stage's name is empty");
  expect((await ann.cell(["rm", "orders"], { env: { CELL_STAGE: "" } })).stderr).toContain(
    "CELL_STAGE: the stage's name is empty",
  );
  expect((await ann.cell(["rm"], { env: { CELL_STAGE: "pr-17" } })).stderr).toContain("missing required argument");
  expect(await refusal("rm", "--stage", "production")).toContain("production is not a stage");
  expect((await ann.ok(["rm", "--stage", "pr-18"])).stderr).toBe("there is no stage pr-18: nothing to remove\n");
  expect(await refusal("rm", "consensus", ...STAGE)).toContain("consensus--pr-17");
  expect(await refusal("deploy", "shop/db", "--name", "db--pr-17")).toContain("it belongs to a stage");
  expect(await refusal("status", "--all", "--stage", "pr-18")).toContain("cell deploy FILE --stage pr-18");
  const plain = ann.write("plain.ts", 'export const token = (): string => "plain";');
  await ann.ok(["deploy", plain, "--name", "plain--pr-17"]);
  expect(await refusal("deploy", plain, ...STAGE)).toContain("a service outside of the stage pr-17 has this name");
  expect(await serviceNames()).toEqual([...before, "plain--pr-17"].sort());
}, 2 * MINUTE);

test("a removed stage leaves only its files, and a later one is told of them", async () => {
  for (const stage of [[], STAGE]) await ann.ok(["publish", "placed", "text=poison", ...stage]);
  await until(async () => (await eventsIn("dead")).length === 2, "two dead letters");
  for (const list of ["dead", "delayed"]) {
    const events = await ann.json<{ id: string; event: string }[]>(["events", list, "--json"]);
    const { id } = events.find(({ event }) => event === "placed")!;
    expect(await refusal("events", "drop", id, ...STAGE)).toContain("outside of the stage pr-17");
  }
  await ann.ok(["stop", "orders", ...STAGE]);
  await bob.ok(["publish", "placed", "text=waiting", ...STAGE]);
  for (const node of [ann, bob]) await node.ok(["secret", "set", "later", "KEY", "--new", ...STAGE], { stdin: "x" });
  await bob.ok([
    "call",
    "web",
    "runAtEnd",
    `words:=${JSON.stringify([bob.binary, "kv", "put", "shop/last", "late"])}`,
    ...STAGE,
  ]);
  const { stderr } = await ann.ok(["rm", ...STAGE]);
  expect(stderr).toContain("the stage pr-17 is removed: 3 services, 3 events, 1 key, 2 waiting secrets");
  expect((await bob.cell(["secret", "ls", "later", ...STAGE])).stdout).not.toContain("KEY");
  expect([await eventsIn("dead"), await eventsIn("delayed")]).toEqual([["placed"], ["placed"]]);
  expect(await serviceNames()).toEqual(["billing", "db", "orders", "plain--pr-17", "rates", "web"]);
  expect((await ann.ok(["kv", "ls", "cell-stage/"])).stdout).not.toContain("pr-17");
  expect(await ann.call<string[]>("web", "keys", "shop")).toEqual(["shop/last=real"]);
  expect(await ann.call<string>("plain--pr-17", "token")).toBe("plain");
  await until(() => !existsSync(join(bob.home, "run", "stages")), "bob to forget the stage");

  expect((await ann.ok(["deploy", "shop", ...STAGE])).stderr).toContain("the files of an earlier stage");
  expect(await ann.call<string>("orders", "token", ...STAGE)).toBe("none");
  expect((await until(async () => (await schedules())[0], "the schedule")).last).toBeNull();
}, 3 * MINUTE);

test("cell run serves nothing in a stage, and its scripts reach the shared services", async () => {
  expect(await refusal("run", "shop/rates", ...STAGE)).toContain("a stage has only deployed services");
  const script = 'import { connect } from "cell";\nconsole.log(await (await connect("rates")).call("token", []));';
  expect((await ann.ok(["run", ann.write("shop/report.ts", script), ...STAGE])).stdout.trim()).toBe("shared");
}, 2 * MINUTE);

test("two applications share a stage, and each removes only its own services and data", async () => {
  ann.write("blog/cell.toml", "[app]\n");
  ann.write("blog/posts/cell.toml", "[cell.data]\ncopies = 2\n");
  ann.write(
    "blog/posts/index.ts",
    `import { Database } from "bun:sqlite";
const db = new Database("posts.db");
db.run("CREATE TABLE IF NOT EXISTS posts (id INTEGER PRIMARY KEY)");
export const add = (): number => Number(db.run("INSERT INTO posts DEFAULT VALUES").lastInsertRowid);`,
  );
  const blog = { cwd: join(ann.folder, "blog") };
  const folders = (name: string) => [ann, bob].filter(({ home }) => existsSync(join(home, "data", name))).length;
  const deployBlog = async (): Promise<void> => {
    await ann.ok(["deploy", ".", "--observe", "0", ...STAGE], blog);
    expect(await ann.call<number>("posts", "add", ...STAGE)).toBe(1);
  };
  await deployBlog();
  await until(() => folders("posts--pr-17") === 2, "the copy");
  await ann.ok(["kv", "put", "color", "red", ...STAGE]);
  expect(await refusal("rm", ...STAGE)).toContain("the applications blog and shop share the stage pr-17");
  expect((await ann.ok(["rm", "--delete-data", ...STAGE], blog)).stderr).toContain("2 data folders");
  // A list selects by name, so it also has the service that only looks like one of the stage.
  expect(await serviceNames(...STAGE)).toEqual(["db--pr-17", "orders--pr-17", "plain--pr-17", "web--pr-17"]);
  expect((await ann.ok(["kv", "get", "color", ...STAGE])).stdout.trim()).toBe("red");
  expect([folders("posts--pr-17"), folders("orders--pr-17")]).toEqual([0, 1]);
  await deployBlog();

  expect((await bob.ok(["rm", "--app", "shop", ...STAGE])).stderr).toContain("--delete-data deletes them");
  expect((await ann.ok(["rm", ...STAGE], blog)).stderr).toContain("1 key");
  expect(await refusal("rm", "--delete-data", ...STAGE)).toContain("the applications blog and shop share the stage");
  for (const app of ["blog", "shop"]) await ann.ok(["rm", "--delete-data", "--app", app, ...STAGE]);
  expect(["posts--pr-17", "orders--pr-17", "plain--pr-17", "orders"].map(folders)).toEqual([0, 0, 1, 1]);
  expect((await ann.ok(["logs", "nucleus", "-n", "1000"])).stdout).not.toContain("TypeError");
}, 4 * MINUTE);
