import { expect, test } from "bun:test";
import { cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { BINARY, Machine, type Running } from "../../harness/mod.ts";
import { AuthorMachine } from "../../registry/author_machine.ts";

const TEST_MS = 60_000;
const TSC = join(import.meta.dir, "../../../node_modules/typescript/lib/tsc.js");

/** The macro adds more to a type with cents, and says when it is called. */
const AUDIT = `import { macro } from "cell";
export const stamped = macro(({ type }) => {
  console.log("called");
  return { properties: { changedAt: "Date", ...(JSON.stringify(type).includes("cents") && { rate: "u32" }) } };
});
`;
const SHOP = `import { method } from "cell";
import type { Order } from "./models/order.ts";
export const place = async (order: Order) => order.changedAt.getTime();
export const placed = method({ on: "placed" }, async (order: Order) => {});
`;

function order(more = ""): string {
  return `/** @expand audit.stamped */\nexport interface Order { item: string; ${more} }\n`;
}

/** Writes the project "shop", whose tag is in an imported file, and serves the macro. */
function prepare(machine: Machine): Promise<Running> {
  machine.write("shop/package.json", '{ "type": "module" }');
  machine.write("shop/shop.ts", SHOP);
  machine.write("shop/models/order.ts", order());
  return machine.serve("audit/audit.ts", AUDIT);
}

function count(text: string, word: string): number {
  return text.split(word).length - 1;
}

test.concurrent(
  "commands that do not expand stop at a stale pin, and a deployed service enforces the properties",
  async () => {
    await using machine = new AuthorMachine();
    const [audit] = await Promise.all([prepare(machine), machine.cell(["up"])]);
    const expectStop = async (...args: string[]) => {
      const { exit, stderr } = await machine.cell(args);
      expect(stderr, args.join(" ")).toContain("Run: cell expand shop/shop.ts");
      expect(exit).toBe(1);
    };
    await expectStop("deploy", "shop");
    expect(await machine.cell(["check", "shop/shop.ts"])).toMatchObject({ exit: 0 });
    expect(await machine.cell(["deploy", "shop"])).toMatchObject({ exit: 0 });
    expect((await machine.cell(["publish", "placed", "item=tea"])).stderr).toContain(
      "changedAt: missing, expected Date",
    );
    machine.write("shop/models/order.ts", order("cents: number"));
    await expectStop("swap", "shop", "shop/shop.ts");
    await expectStop("registry", "publish", "shop");
    await expectStop("check", "--offline", "shop/shop.ts");
    await expectStop("describe", "shop/");
    await expectStop("diff", "shop", "shop/shop.ts");
    await expectStop("generate", "shop/shop.ts", "-o", "client.py");
    machine.write("shop/models/order.ts", order());
    rmSync(join(machine.folder, "shop/.cell/types/models+order.expand.d.ts"));
    await expectStop("deploy", "shop");
    expect(count(audit.stdout, "called")).toBe(1);
  },
  TEST_MS,
);

test.concurrent("cell run expands, and --watch starts once for each change", async () => {
  await using machine = new Machine();
  const audit = await prepare(machine);
  const first = machine.start(["run", "shop/shop.ts"]);
  await first.serving();
  expect(first.stderr).toContain("Order: changedAt from audit.stamped");
  await first.kill();
  const watching = machine.start(["run", "shop/shop.ts", "--watch"]);
  const started = (times: number) => watching.until(() => count(watching.stderr, " is ready") >= times, "a start");
  await started(1);
  expect(count(audit.stdout, "called")).toBe(1);
  machine.write("shop/models/order.ts", order("cents: number"));
  await started(2);
  expect((await machine.cell(["describe", "shop"])).stdout).toContain("rate: u32");
  await audit.kill();
  machine.write("shop/models/order.ts", order());
  await watching.until(() => watching.stderr.includes("goes on serving"), "the failure");
  expect(watching.stderr).toMatch(/error: .*order.ts:1/);
  expect(count(watching.stderr, "shop: changed")).toBe(2);
  expect(await machine.cell(["run", "shop/shop.ts", "--name", "other"])).toMatchObject({ exit: 3 });
  await machine.serve("audit/audit.ts", AUDIT);
  await machine.cell(["expand", "shop/shop.ts"]);
  await started(3);
}, TEST_MS);

test.concurrent("tsc alone accepts and refuses the same programs as cell check", async () => {
  await using machine = new Machine();
  await prepare(machine);
  machine.write(
    "shop/tsconfig.json",
    JSON.stringify({
      compilerOptions: {
        strict: true,
        noEmit: true,
        skipLibCheck: true,
        allowImportingTsExtensions: true,
        module: "nodenext",
        lib: ["esnext"],
        types: [],
        paths: { "@/*": ["./models/*"] },
      },
    }),
  );
  const programs = {
    whole: '{ item: "tea", changedAt: new Date() }',
    missing: '{ item: "tea" }',
    wrong: '{ item: "tea", changedAt: "today" }',
    unknown: '{ item: "tea", changedAt: new Date(), changedBy: "ada" }',
  };
  const files = Object.entries(programs).map(([name, value]) =>
    machine.write(`shop/${name}.ts`, `import type { Order } from "@/order.ts";\nconst order: Order = ${value};\n`)
  );
  const cwd = join(machine.folder, "shop");
  const checked = await machine.cell(["check", ...files, "shop.ts"], { cwd });
  const alone = await machine.cell([TSC, "--pretty", "false"], { cwd, command: [process.execPath] });
  const places = (text: string) =>
    [...text.matchAll(/^(\S+\.ts)[:(](\d+)[:,](\d+)/gm)].map((match) => match.slice(1).join(":"));
  expect(places(checked.stdout), checked.stderr).toEqual(["missing.ts:2:7", "unknown.ts:2:60", "wrong.ts:2:37"]);
  expect(places(alone.stdout)).toEqual(places(checked.stdout));
}, TEST_MS);

test.concurrent("a copy in another folder gives the same package with nobody to call, and is verified", async () => {
  await using alice = new AuthorMachine();
  await prepare(alice);
  await alice.cell(["expand", "shop/shop.ts"]);
  const repository = join(alice.folder, "cells.git");
  await alice.cell(["init", "--bare", "-b", "main", repository], { command: ["git"] });
  const published = await alice.publish("shop", [repository]);
  await using bob = new AuthorMachine();
  cpSync(join(alice.folder, "shop"), join(bob.folder, "far/away/shop"), { recursive: true });
  await bob.cell(["registry", "trust", "alice", published.authority, "--mirror", repository]);
  expect(await bob.cell(["registry", "verify", "shop", "--source", "review"])).toMatchObject({ exit: 0, stderr: "" });
  expect(readFileSync(join(bob.folder, "review/.cell/types/models+order.expand.d.ts"), "utf8")).toContain("changedAt");
  const isAlone = (await bob.cell(["-c", "unshare -Urn true"], { command: ["sh"] })).exit === 0;
  if (!isAlone) console.warn("no network namespace can be made here, so the copy is built without one");
  const command = isAlone ? ["unshare", "-Urn", BINARY] : [BINARY];
  await using carol = new AuthorMachine();
  expect((await carol.publish(join(bob.folder, "far/away/shop"), [], { command })).package).toBe(published.package);
}, TEST_MS);
