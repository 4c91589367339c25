import { afterAll, beforeAll, expect, test } from "bun:test";
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
} from "node:fs";
import { join, relative } from "node:path";
import { rejection } from "../../lib/base/testing/mod.ts";
import { digestOf } from "../../lib/macros/generated_text.ts";
import { expand, type ExpandOptions, pinsFit, verifyPins } from "../../lib/macros/mod.ts";
import { readService } from "../../lib/schema/typescript/mod.ts";
import { Machine } from "../harness/mod.ts";

/** `told` answers with the content of a file, so that a test can make it newer. `echo` writes its input. */
const SERVICE = `import { macro } from "cell";
import { appendFileSync, readFileSync } from "node:fs";
const note = () => appendFileSync("calls", ".");
export const told = macro(() => (note(), JSON.parse(readFileSync("answer.json", "utf8"))));
export const stamped = macro(() => (note(), { properties: { changedAt: "Date" } }));
export const echo = macro((input) => (note(), { files: { [input.options.out ?? input.name + ".json"]: JSON.stringify(input) + "\\n" } }));
`;
const LOCK = ".cell/expand.lock";
const DECLARATION = ".cell/types/shop.expand.d.ts";
const BOTH = "@expand audit.stamped @expand audit.echo";

const machine = new Machine();
const formerHome = process.env["CELL_HOME"];
beforeAll(async () => {
  process.env["CELL_HOME"] = machine.home;
  machine.write("calls", "");
  await machine.serve("audit.ts", SERVICE);
});
afterAll(async () => {
  if (formerHome === undefined) delete process.env["CELL_HOME"];
  else process.env["CELL_HOME"] = formerHome;
  await machine[Symbol.asyncDispose]();
});

const calls = () => statSync(join(machine.folder, "calls")).size;
const tell = (answer: unknown) => machine.write("answer.json", JSON.stringify(answer));
const order = (tags: string, more = "") => `/** ${tags} */\nexport interface Order { item: string; ${more} }\n`;

class Project {
  readonly name = crypto.randomUUID();
  readonly folder = join(machine.folder, this.name);
  readonly shop = this.path("shop.ts");

  constructor(files: { [path: string]: string }) {
    for (const [path, text] of Object.entries(files)) this.write(path, text);
  }
  path(path: string): string {
    return join(this.folder, path);
  }
  write(path: string, text: string): void {
    machine.write(join(this.name, path), text);
  }
  read(path: string): string {
    return readFileSync(this.path(path), "utf8");
  }
  input(name: string) {
    return JSON.parse(this.read(`${name}.json`));
  }
  files(): string[] {
    return readdirSync(this.folder, { recursive: true, encoding: "utf8" }).sort();
  }
  expand(options?: ExpandOptions) {
    return expand([this.shop], options);
  }
  async refusal(options?: ExpandOptions): Promise<string> {
    const before = this.files();
    const { message } = await rejection(this.expand(options));
    expect(this.files()).toEqual(before);
    return message;
  }
  async types(): Promise<string> {
    return JSON.stringify(
      (await readService(this.shop, { name: "shop", remoteDeclarations: () => undefined })).schema.types,
    );
  }
}

async function expanded(files: { [path: string]: string } = { "shop.ts": order(BOTH) }): Promise<Project> {
  const project = new Project(files);
  await project.expand();
  return project;
}

test("pins fit after expanding, in a copy, and with the line ends and marks of a checkout", async () => {
  const project = await expanded({ "shop.ts": order(`An order.\n * Of tea.\n * ${BOTH}`) });
  expect(pinsFit([project.shop])).toBe(true);
  const copy = new Project({});
  cpSync(project.folder, copy.folder, { recursive: true });
  for (const path of ["shop.ts", "Order.json", LOCK, DECLARATION]) {
    copy.write(path, `\uFEFF${copy.read(path).replaceAll("\n", "\r\n")}`);
  }
  const before = calls();
  expect(pinsFit([copy.shop])).toBe(false);
  await verifyPins([copy.shop]);
  expect(pinsFit([copy.shop])).toBe(true);
  expect((await copy.expand()).written).toEqual([]);
  expect(calls()).toBe(before);
});

test("a changed type is stale, and a changed function is not", async () => {
  const project = await expanded();
  project.write("shop.ts", `${order(BOTH)}export function broken(callback: any) {}`);
  await verifyPins([project.shop]);
  project.write("shop.ts", order(BOTH, "note: string"));
  expect((await rejection(verifyPins([project.shop]))).message).toMatch(
    /Order or its tag has changed.*Run: cell expand/,
  );
  await project.expand();
  expect(Object.keys(project.input("Order").type.properties)).toEqual(["item", "note", "changedAt"]);
});

test("imported files are expanded first, in the importer's project, also through an alias", async () => {
  const project = await expanded({
    "shop.ts": `import type { Item as Line } from "./a/types.ts"; import type { Base } from "./b/types.ts";
      /** @expand audit.echo */ export interface Order extends Base { lines: Line[] }
      export function place(order: Order) {}`,
    "a/types.ts": "/** @expand audit.stamped */ export interface Item { id: string }",
    "b/types.ts": "/** @expand audit.stamped */ export interface Base { id: string }",
  });
  const { type, types } = project.input("Order");
  expect([type, types.Item.type].map(({ properties }) => "changedAt" in properties)).toEqual([true, true]);
  expect((await project.types()).match(/changedAt/g)).toHaveLength(2);
  expect((await expand([project.path("a/types.ts")])).written).toEqual([]);
  expect((await project.expand()).written).toEqual([]);

  const aliased = await expanded({
    "tsconfig.json": `{ "compilerOptions": { "paths": { "@/*": ["./src/*"] } }, } // a comment`,
    "shop.ts": `import type { Order } from "@/order"; export function place(order: Order) {}`,
    "src/order.ts": order("@expand audit.stamped"),
  });
  expect(await aliased.types()).toContain("changedAt");
  expect(aliased.read("cell-env.d.ts")).toContain("src+order.expand.d.ts");
});

test("pins stop fitting when a tagged file's folder becomes a project", async () => {
  const project = await expanded({
    "shop.ts": `import type { Order } from "./src/order.ts"; export function place(order: Order) {}`,
    "src/order.ts": order("@expand audit.stamped"),
  });
  project.write("src/package.json", "{}");
  expect(pinsFit([project.shop])).toBe(false);
  expect((await project.expand()).removed).toContain(project.path(".cell/types/src+order.expand.d.ts"));
  expect(await project.types()).toContain("changedAt");
});

test("types that mention each other see each other's properties", async () => {
  const project = await expanded({
    "shop.ts": `${order(BOTH, "buyer: Buyer")}/** ${BOTH} */ export interface Buyer { orders: Order[] }`,
  });
  for (const name of ["Order", "Buyer"]) expect(project.read(`${name}.json`).match(/changedAt/g)).toHaveLength(3);
});

test("classes and generics get properties, with number formats and types of their file", async () => {
  tell({ properties: { "serial?": "u64", "a b": "{ at: Date; /* why */ kind: Kind }[] // end" } });
  const project = await expanded({
    "shop.ts": `export type Kind = "a" | "b"; interface Keyed { id: string }
      /** @expand audit.told @expand audit.echo */ export class Order { item = "" }
      /** @expand audit.told @expand audit.echo */ export interface Page<T extends Keyed, U = T[]> { first: T; rest: U; next?: Page<T, U> }
      export function place(order: Order, page: Page<Keyed>) {}`,
  });
  expect(project.read(DECLARATION)).toContain('import type { u64 } from "cell";');
  expect(project.input("Order").type.properties.serial).toEqual({
    type: { kind: "bigint", format: "u64" },
    optional: true,
  });
  expect(project.input("Page").type.properties.next.type).toEqual({ kind: "ref", name: "Page" });
  expect(await machine.cell(["check", project.shop])).toMatchObject({ exit: 0, stdout: "" });
});

test("a type may be made of another service's types", async () => {
  await machine.serve("stock.ts", "export interface Item { id: string } export function add(item: Item) {}");
  const project = await expanded({ "shop.ts": `import type { Item } from "cell:stock";\n${order(BOTH, "of: Item")}` });
  expect(Object.keys(project.input("Order").types)).toEqual(["Order", "Item"]);
});

test("outputs go with their tag or their file, unless somebody changed them", async () => {
  const project = await expanded({ "shop.ts": order(`${BOTH} @expand audit.echo out=kept.json`) });
  project.write("kept.json", "mine");
  project.write("shop.ts", order("No tags."));
  expect((await rejection(verifyPins([project.shop]))).code).toBe("FAILED_PRECONDITION");
  const { removed, warnings } = await project.expand();
  expect(removed.map((path) => relative(project.folder, path))).toEqual(["Order.json", DECLARATION, LOCK]);
  expect(warnings).toEqual([expect.stringContaining("kept.json is no longer generated")]);

  const renamed = await expanded();
  rmSync(renamed.shop);
  renamed.write("store.ts", order(BOTH));
  expect((await expand([renamed.path("store.ts")])).removed).toEqual([renamed.path(DECLARATION)]);
  expect(renamed.read(LOCK)).not.toContain("shop.ts");
});

test("a deleted output comes back, but not from a newer macro", async () => {
  tell({ files: { "meta.ts": "export const version = 1;" } });
  const project = await expanded({ "shop.ts": order("@expand audit.stamped @expand audit.told") });
  project.write("shop.ts", `import { version } from "./meta.ts";\n${project.read("shop.ts")}`);
  for (const path of ["meta.ts", DECLARATION]) rmSync(project.path(path));
  expect((await project.expand()).written).toHaveLength(2);
  rmSync(project.path("meta.ts"));
  tell({ files: { "meta.ts": "export const version = 2;" } });
  expect(await project.refusal({ force: true })).toContain("--update");
  await project.expand({ update: true });
  expect(project.read("meta.ts")).toContain("2");
});

test("a file may import a file before its macro has written it", async () => {
  tell({ files: { "meta.ts": "export const version = 1;" } });
  const project = await expanded({ "shop.ts": `import { version } from "./meta";\n${order("@expand audit.told")}` });
  await verifyPins([project.shop]);
  project.write("shop.ts", `import type { Item } from "./typo.ts";\n${order("@expand audit.told", "of: Item")}`);
  expect(await project.refusal()).toContain("cannot find the module");
});

test("a file that somebody wrote or changed is replaced only by force, and keeps its mode", async () => {
  const project = new Project({ "shop.ts": order(BOTH), "Order.json": "mine" });
  chmodSync(project.path("Order.json"), 0o750);
  expect(await project.refusal()).toMatch(/somebody else wrote that file.*--force/);
  await project.expand({ force: true });
  expect(statSync(project.path("Order.json")).mode & 0o777).toBe(0o750);
  for (const path of ["Order.json", DECLARATION]) {
    project.write(path, "// mine");
    expect(pinsFit([project.shop])).toBe(false);
    expect(await project.refusal({ update: true })).toMatch(/changed by hand.*--force/);
    expect((await project.expand({ force: true })).written).toEqual([project.path(path)]);
  }
});

test("a lock with the marks of a merge is made whole without a call; a damaged one needs force", async () => {
  const project = await expanded();
  const theirs = project.read(LOCK);
  project.write("shop.ts", order(BOTH, "note: string"));
  await project.expand();
  const ours = project.read(LOCK);
  project.write(LOCK, `<<<<<<< HEAD\n${ours}=======\n${theirs}>>>>>>> other\n`);
  expect((await rejection(verifyPins([project.shop]))).message).toContain("expand.lock does not fit");
  const before = calls();
  await project.expand();
  expect([project.read(LOCK), calls()]).toEqual([ours, before]);
  project.write(LOCK, ours.replace("Order.json", "../Order.json"));
  expect(await project.refusal()).toMatch(/expand.lock:\d: this line is no pin/);
  await project.expand({ force: true });
  expect(project.read(LOCK)).toBe(ours);
});

test("the next command finishes the writing of one that was killed", async () => {
  const whole = await expanded();
  const entries = ["Order.json", DECLARATION, LOCK].map((path) => ({ path, before: null, text: whole.read(path) }));
  const project = new Project({
    "shop.ts": order(BOTH),
    "Order.json": whole.read("Order.json"),
    "notes.txt": "saved since",
    ".cell/expand.journal": JSON.stringify({ entries: [...entries, { path: "notes.txt", before: digestOf("older") }] }),
  });
  expect((await rejection(verifyPins([project.shop]))).message).toContain("was interrupted");
  const before = calls();
  await project.expand();
  expect([project.read(LOCK), project.read("notes.txt"), calls()]).toEqual([whole.read(LOCK), "saved since", before]);
  expect(existsSync(project.path(".cell/expand.journal"))).toBe(false);
});

test("a wrong answer is refused at the tag, also with force, and nothing is written", async () => {
  const project = new Project({ "shop.ts": order("@expand audit.stamped @expand audit.told"), "other.ts": "// mine" });
  mkdirSync(project.path("real"));
  symlinkSync("real", project.path("link"));
  const file = (path: string) => ({ files: { "good.py": "", [path]: "text" } });
  const typed = (text: string) => ({ properties: { fine: "string", extra: text } });
  for (
    const [answer, message] of [
      [7, "audit.told failed on Order"],
      [{ file: {} }, "Did you mean files?"],
      [{ properties: { item: "string" } }, "adds item, but Order has that property already"],
      [{ properties: { "changedAt?": "Date" } }, "already from audit.stamped"],
      [{ properties: { "a\nb": "string" } }, "cannot be a property's name"],
      [typed("() => void"), "adds `extra: () => void` to Order, which cannot be sent"],
      [typed("Nothing"), "adds `extra: Nothing` to Order, which cannot be sent"],
      [typed("string; other: number"), "not one TypeScript type"],
      [typed("string); type Other = (number"), "not one TypeScript type"],
      [typed("string /*"), "not one TypeScript type"],
      [typed('import("./other.ts").Type'), "uses import() or typeof"],
      [file("../out.py"), "outside of the project"],
      [file(project.path("out.py")), "outside of the project"],
      [file(".git/config"), "hidden"],
      [file("a/Node_Modules/b.js"), "node_modules"],
      [file("package.json"), "settings"],
      [file("link/out.py"), "link is a symbolic link"],
      [file("real"), "real is no plain file"],
      [file("shop.ts"), "a source file"],
      [file("other.ts"), "a source file"],
      [file("Good.py"), "writes good.py, and audit.told writes Good.py"],
      [file("good.py/inside"), "Give one another path"],
      [{ files: Object.fromEntries(Array.from({ length: 65 }, (_, n) => [`${n}.py`, ""])) }, "the limit is 64"],
      [{ files: { "large.py": "é".repeat(2 ** 19 + 1) } }, "the limit is 1 MiB"],
    ] as const
  ) {
    tell(answer);
    const refusal = await project.refusal({ force: true });
    expect(refusal).toContain("shop.ts:1:27: ");
    expect(refusal).toContain(message);
  }
});

test("a name that looks like code is a name", async () => {
  const name = 'a": string } } declare const b: { "*/';
  tell({ properties: { [name]: "string" } });
  const project = await expanded({ "shop.ts": order("@expand audit.told @expand audit.echo") });
  expect(Object.keys(project.input("Order").type.properties)).toEqual(["item", name]);
});

test("a type that cannot be sent is named where it is written", async () => {
  const project = new Project({ "shop.ts": order(BOTH, "done: () => void") });
  expect(await project.refusal()).toMatch(/shop.ts:2:\d+: Order.done: /);
  project.write("shop.ts", order(BOTH).replace("}", ""));
  expect(await project.refusal()).toContain("shop.ts:1:5: Order is not expanded, because its file ends too early");
});

test.skipIf(Bun.which("git") === null)("a project is told if git ignores its pins", async () => {
  const project = new Project({ "shop.ts": order(BOTH), ".gitignore": ".cell\n" });
  Bun.spawnSync(["git", "init"], { cwd: project.folder });
  expect((await project.expand()).warnings).toEqual([expect.stringContaining(`git ignores ${DECLARATION}, ${LOCK}`)]);
});
