import { expect, test } from "bun:test";
import { existsSync, mkdirSync, readdirSync, readFileSync, watch } from "node:fs";
import { join } from "node:path";
import { Machine, processesOf, until } from "../../harness/mod.ts";

const AUDIT = `import { macro } from "cell";
export const stamped = macro(() => ({ properties: { changedAt: "Date", changedBy: "string" } }));
export const pydantic = macro(({ name, type }) => ({
  files: { [name.toLowerCase() + ".py"]: "# " + Object.keys(type.properties).join(" ") + "\\n" },
}));
export const silent = macro(() => {
  console.log("called");
  return new Promise(() => {});
});
export const angry = macro(() => {
  throw new Error("not \\u001b[31mtoday");
});
export const many = macro(() => ({
  files: Object.fromEntries(Array.from({ length: 64 }, (_, n) => ["out/" + n + ".txt", "x".repeat(50_000)])),
}));
export function plain() {}
`;

function shop(tags: string, more = ""): string {
  return `/** ${tags} */
export interface Order {
  item: string;
  cents?: number;${more}
}
export async function place(order: Order): Promise<Order> {
  return order;
}
`;
}

const BOTH = "@expand audit.stamped @expand audit.pydantic";
const EXPANDED = "Order: changedAt, changedBy from audit.stamped\norder.py: from audit.pydantic\n";
const UNCHANGED = "shop.ts: nothing has changed\n";

function generated(machine: Machine): string[] {
  return ["order.py", ".cell/expand.lock", ".cell/types/shop.expand.d.ts"]
    .map((path) => readFileSync(join(machine.folder, path), "utf8"));
}

test.concurrent("a silent macro exits with 4, and the earlier files stay", async () => {
  await using machine = new Machine();
  await machine.serve("audit.ts", AUDIT);
  machine.write("shop.ts", shop(BOTH));
  await machine.cell(["expand", "shop.ts"]);
  const before = generated(machine);
  machine.write("shop.ts", shop(`${BOTH} @expand audit.silent`, " note: string;"));
  const { exit, stderr } = await machine.cell(["expand", "shop.ts"]);
  expect(stderr).toContain("shop.ts:1:50: audit.silent gave no answer within 10 s");
  expect(exit).toBe(4);
  expect(generated(machine)).toEqual(before);
}, 60_000);

test.concurrent("the expansion ends with a cell run that is killed", async () => {
  await using machine = new Machine();
  const audit = await machine.serve("audit.ts", AUDIT);
  expect(audit.stderr).toContain("  @expand audit.stamped\n");
  machine.write("shop.ts", shop("@expand audit.silent"));
  const before = processesOf(machine.home).length;
  const command = machine.start(["run", "shop.ts"]);
  await audit.until(() => audit.stdout.includes("called"), "the call of the macro");
  command.signal("SIGKILL");
  // Well before the macro's time is up.
  await until(() => processesOf(machine.home).length <= before, "the child to end", 5000);
}, 60_000);

test.concurrent("nothing is written when the macro's service is killed during the call", async () => {
  await using machine = new Machine();
  const audit = await machine.serve("audit.ts", AUDIT);
  machine.write("shop.ts", shop(`${BOTH} @expand audit.silent`));
  const command = machine.start(["expand", "shop.ts"]);
  await audit.until(() => audit.stdout.includes("called"), "the call of the macro");
  await audit.kill();
  expect(await command.exited()).toBe(3);
  expect(command.stderr).toContain("shop.ts:1:50: audit.silent failed on Order");
  expect(["order.py", ".cell"].filter((path) => existsSync(join(machine.folder, path)))).toEqual([]);
}, 60_000);

test.concurrent("a command that is killed while it writes is finished by the next, without the macro", async () => {
  await using machine = new Machine();
  const audit = await machine.serve("audit.ts", AUDIT);
  machine.write("shop.ts", shop("@expand audit.many"));
  const out = join(machine.folder, "out");
  mkdirSync(out);
  const watcher = watch(out, () => command.signal("SIGKILL"));
  const command = machine.start(["expand", "shop.ts"]);
  await command.exited();
  watcher.close();
  await audit.kill();
  expect(await machine.cell(["expand", "shop.ts"])).toMatchObject({
    exit: 0,
    stdout: expect.stringContaining("out/9.txt: written"),
  });
  expect(readdirSync(out).length).toBe(64);
}, 60_000);

test.concurrent("of commands that run at once one expands, and none loses another's pins", async () => {
  await using machine = new Machine();
  await machine.serve("audit.ts", AUDIT);
  machine.write("shop.ts", shop(BOTH));
  machine.write("bank.ts", shop(BOTH).replaceAll("Order", "Loan"));
  const [first, second] = await Promise.all(
    ["shop", "shop", "bank"].map((name) => machine.cell(["expand", `${name}.ts`])),
  );
  expect([first!.stdout, second!.stdout].sort()).toEqual([EXPANDED, UNCHANGED]);
  const report = JSON.parse((await machine.cell(["expand", "--json"])).stdout);
  expect(report).toMatchObject({
    files: ["bank.ts", "shop.ts"].map((name) => join(machine.folder, name)),
    written: [],
  });
}, 60_000);

test.concurrent("a wrong tag is named with its place, and has the exit code of its kind", async () => {
  await using machine = new Machine();
  await machine.serve("audit.ts", AUDIT);
  for (
    const [macro, exit, message] of [
      ["adit.stamped", 3, "Did you mean audit?"],
      ["audit.stampd", 3, "audit has no macro stampd. Did you mean stamped?"],
      ["audit.plain", 3, "audit.plain is a method, but not a macro"],
      ["audit.angry", 1, "audit.angry failed on Order: not \\u001b[31mtoday"],
    ] as const
  ) {
    machine.write("shop.ts", shop(`@expand ${macro}`));
    const finished = await machine.cell(["expand", "shop.ts"]);
    expect(finished.stderr).toStartWith("error: shop.ts:1:5: ");
    expect(finished.stderr).toContain(message);
    expect(finished.exit, macro).toBe(exit);
  }
}, 60_000);

test.concurrent("a newer macro counts after --update, which prints the difference", async () => {
  await using machine = new Machine();
  const audit = await machine.serve("audit.ts", AUDIT);
  machine.write("shop.ts", shop(BOTH));
  await machine.cell(["expand", "shop.ts"]);
  await audit.kill();
  await machine.serve("audit.ts", AUDIT.replace('"# "', '"## "'));
  expect((await machine.cell(["expand", "shop.ts"])).stdout).toBe(UNCHANGED);
  expect((await machine.cell(["expand", "shop.ts", "--update"])).stdout).toBe(`order.py: from audit.pydantic
--- order.py
+++ order.py
@@ -1,1 +1,1 @@
-# item cents changedAt changedBy
+## item cents changedAt changedBy
`);
  expect((await machine.cell(["expand", "shop.ts", "--update"])).stdout).toBe(UNCHANGED);
}, 60_000);
