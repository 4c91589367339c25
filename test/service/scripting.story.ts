import { expect, test } from "bun:test";
import { commandTree, ENDLESS } from "../../cmd/testing/command_tree.ts";
import { mapConcurrent, MINUTE } from "../../lib/base/mod.ts";
import { ClusterNode, type Finished, Machine } from "../harness/mod.ts";

const LOANS = `import { CellError } from "cell";
export function fail(code: "NOT_FOUND" | "ALREADY_EXISTS"): void {
  throw new CellError(code, "no", { data: { book: 7 } });
}
export function ping(): void {}
export function order(o: { customer: { name: string; email: string; street: string; city: string }; count: number;
  lines: { sku: string; note?: string; gift: boolean }[]; coupon?: string; express: boolean }) { return o; }`;

function failureOf({ stderr }: Finished): unknown {
  return JSON.parse(stderr.trimEnd().split("\n").at(-1)!);
}

test("every command that ends by itself reports a failure as an object", async () => {
  await using machine = new Machine();
  const commands = (await commandTree()).filter(({ words }) => !ENDLESS.includes(words.join(" ")));
  await mapConcurrent(commands, 2, async ({ words }) => {
    const finished = await machine.cell([...words, "--json", "--no-such-option"]);
    const failure = { code: "INVALID_ARGUMENT", reason: "usage", message: expect.any(String), retryable: false };
    expect([words, finished.exit, finished.stdout, failureOf(finished)]).toEqual([words, 2, "", failure]);
  });
}, 2 * MINUTE);

test("a script tells a method's errors apart, and reads what each change did", async () => {
  await using node = new ClusterNode("ann");
  await node.up();
  await node.deploy("loans", LOANS);
  for (const code of ["NOT_FOUND", "ALREADY_EXISTS"]) {
    const { exit, stdout, stderr } = await node.cell(["call", "loans", "fail", code, "--json"]);
    const failure = { code, reason: null, message: "no", retryable: false, data: { book: 7 } };
    expect([exit, stdout, JSON.parse(stderr)]).toEqual([1, "", failure]);
  }
  expect(failureOf(await node.cell(["call", "nobody", "ping", "--json"]))).toMatchObject({ code: "NOT_FOUND" });
  const wrong = await node.cell(["call", "loans", "order", "customer=3"]);
  expect(wrong.stderr).toContain("customer");
  expect(wrong.stderr).toContain("all types: cell describe loans");
  expect(wrong.stderr.length).toBeLessThan(350);

  const json = async (...words: string[]): Promise<unknown> => JSON.parse((await node.ok([...words, "--json"])).stdout);
  expect(await json("call", "loans", "ping")).toBeNull();
  expect(await json("scale", "loans", "2")).toEqual({ service: "loans", wanted: 2 });
  expect(await json("generate", "loans", "-l", "python")).toMatchObject({
    file: null,
    code: expect.stringContaining("def "),
  });
  for (const verb of ["stop", "restart", "rm"]) expect(await json(verb, "loans")).toEqual({ services: ["loans"] });
  expect(await json("down")).toEqual({ drained: [] });
}, MINUTE);

test("cell wait outlasts an agent and a service that are not there yet, and says what is missing", async () => {
  await using node = new ClusterNode("ann");
  const waiting = node.cell(["wait", "up", "loans", "--json"]);
  await node.up();
  await node.deploy("loans", LOANS);
  expect(JSON.parse((await waiting).stdout)).toMatchObject({ condition: "loans is up" });
  await node.ok(["wait", "members", "1", "--timeout", "0s"]);
  await node.ok(["stop", "loans"]);
  const missing = {
    "up loans": "it is stopped. cell restart loans",
    "members 2": "only ann is alive",
    "certificate shop.example.com": "no public gateway runs",
  };
  for (const [condition, text] of Object.entries(missing)) {
    const late = await node.cell(["wait", ...condition.split(" "), "--timeout", "0s", "--json"]);
    const failure = { code: "DEADLINE_EXCEEDED", message: expect.stringContaining(text), retryable: true };
    expect([late.exit, failureOf(late)]).toMatchObject([4, failure]);
  }
  expect((await node.cell(["wait", "synced", "loans"])).stderr).toContain("no copies to wait for");
}, MINUTE);

test("cell wait does not take the time between two crashes for up", async () => {
  await using node = new ClusterNode("ann");
  await node.up();
  node.write("flaky/cell.toml", '[cell]\ncommand = ["sh", "-c", "sleep 2; exit 1"]\n');
  expect(await node.cell(["deploy", "flaky"])).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining("keeps crashing"),
  });
  expect((await node.cell(["wait", "up", "flaky", "--timeout", "3s"])).exit).toBe(4);
}, MINUTE);

test("cell wait finds a service under cell run, and a publisher there is told that it needs the agent", async () => {
  await using machine = new Machine();
  machine.write(
    "shop.ts",
    `import { event } from "cell";
    export const placed = event<{ id: number }>("order.placed");
    export async function place(id: number): Promise<void> { await placed.publish({ id }); }`,
  );
  const shop = machine.start(["run", "shop.ts"]);
  expect((await machine.cell(["wait", "up", "shop"])).exit).toBe(0);
  await shop.until(
    () => shop.stderr.includes("shop can publish events once the node agent runs: cell up"),
    "a warning",
  );
}, MINUTE);
