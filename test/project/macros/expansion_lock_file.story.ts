import { afterAll, beforeAll, expect, test } from "bun:test";
import {
  chmodSync,
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
} from "node:fs";
import { join, relative } from "node:path";
import { lacksTools, rejection } from "../../../lib/base/testing/mod.ts";
import { digestOf } from "../../../lib/project/macros/text_digest.ts";
import type { ExpandOptions } from "../../../lib/project/macros/expand_options.ts";
import { expand, pinsFit, reportLines, verifyPins } from "../../../lib/project/macros/mod.ts";
import { readService } from "../../../lib/schema/typescript/mod.ts";
import { Machine } from "../../harness/mod.ts";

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
    /Order, a comment in it or its tag has changed.*Run: cell expand/,
  );
  await project.expand();
  expect(Object.keys(project.input("Order").type.properties)).toEqual(["item", "note", "changedAt"]);
});

test("imported files are expanded first, in the importer's project", async () => {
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
});

test("a property that a base type got from a macro is named with its origin", async () => {
  const sale = "/** @expand audit.stamped */ export interface Sale extends Order {}";
  const project = new Project({ "shop.ts": order("@expand audit.stamped") + sale });
  expect(await project.refusal()).toContain("already from audit.stamped on Order");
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

test("outputs go with their tag, unless somebody changed them", async () => {
  const project = await expanded({ "shop.ts": order(`${BOTH} @expand audit.echo out=kept.json`) });
  project.write("kept.json", "mine");
  project.write("shop.ts", order("No tags."));
  expect((await rejection(verifyPins([project.shop]))).code).toBe("FAILED_PRECONDITION");
  const { removed, warnings } = await project.expand();
  expect(removed.map((path) => relative(project.folder, path))).toEqual(["Order.json", DECLARATION, LOCK]);
  expect(warnings).toEqual([expect.stringContaining("kept.json is no longer generated")]);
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
  tell({ files: { "new/meta.ts": "export const version = 1;" } });
  const project = await expanded({
    "shop.ts": `import { version } from "./new/meta"; import "./a.css";\n${order("@expand audit.told")}`,
    "a.css": "",
  });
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
  expect(await project.refusal()).toMatch(/expand.lock:\d: this line is not a valid pin/);
  await project.expand({ force: true });
  expect(project.read(LOCK)).toBe(ours);
});

test("a newer macro needs --update, also for a changed, a renamed or a new type", async () => {
  tell({ properties: { at: "Date" } });
  const tagged = order("@expand audit.told");
  const project = await expanded({ "shop.ts": tagged });
  tell({ properties: { at: "Date", "rev?": "u64" } });
  const renamed = tagged.replace("Order", "Sale");
  for (const text of [tagged.replace("item", "name"), renamed, tagged + renamed]) {
    project.write("shop.ts", text);
    expect(await project.refusal({ force: true })).toMatch(/audit.told is newer than its pin.*--update/);
  }
  expect((await project.expand({ update: true })).difference.join("\n")).toContain("+    rev?: u64");
});

test("a moved file takes its pins along without a call", async () => {
  const project = await expanded();
  rmSync(project.shop);
  project.write("store.ts", order(BOTH));
  const before = calls();
  expect(reportLines(await expand([project.path("store.ts")]))).toEqual([
    `${project.path(".cell/types/store.expand.d.ts")}: written`,
    `${project.path(LOCK)}: written`,
    `${project.path(DECLARATION)}: removed`,
  ]);
  expect([project.read(LOCK).includes("shop.ts"), calls()]).toEqual([false, before]);
});

test("the lock and the journal of a clone replace and remove no source", async () => {
  const pin = JSON.parse((await expanded({ "shop.ts": order("@expand audit.echo") })).read(LOCK).split("\n")[2]!);
  const mine = { "shop.ts": order("No tags."), "util.ts": "// mine", "main.py": "# mine" };
  const files = Object.fromEntries(Object.entries(mine).map(([path, text]) => [path, digestOf(text)]));
  const entries = Object.entries(files).map(([path, before]) => ({ path, before, text: "theirs" }));
  const project = await expanded({
    ...mine,
    [LOCK]: JSON.stringify({ ...pin, files }),
    ".cell/expand.journal": JSON.stringify({ entries }),
  });
  expect(Object.keys(mine).map((path) => project.read(path))).toEqual(Object.values(mine));
  project.write(LOCK, JSON.stringify({ ...pin, files }));
  project.write("shop.ts", order("@expand audit.echo out=util.ts"));
  expect(await project.refusal({ update: true, force: true })).toContain("a source file");
  project.write("shop.ts", order("@expand audit.echo out=main.py"));
  expect(await project.refusal()).toContain("newer than its pin");
  project.write(LOCK, JSON.stringify({ ...pin, macro: "other.macro", files }));
  expect(await project.refusal()).toContain("--force");
});

test("a file that was there with the macro's text is named, and stays when the tag goes", async () => {
  tell({ files: { "__init__.py": "" } });
  const project = new Project({ "shop.ts": order("@expand audit.told"), "__init__.py": "" });
  expect((await project.expand()).warnings).toEqual([expect.stringContaining("__init__.py was there already")]);
  project.write("shop.ts", order("No tags."));
  expect((await project.expand()).removed).toEqual([project.path(LOCK)]);
});

test("a lock counts only as a plain file of the project", async () => {
  const project = await expanded({ "shop.ts": order("@expand audit.echo"), "sub/package.json": "{}", "sub/a.ts": "" });
  renameSync(project.path(".cell"), project.path("away"));
  symlinkSync("away", project.path(".cell"));
  rmSync(project.path("Order.json"));
  expect(await project.refusal()).toContain(".cell is a symbolic link");
  project.write(LOCK, '{"file":"sub/a.ts"}');
  expect(pinsFit([project.path("sub/a.ts")])).toBe(true);
});

test("a tag that cannot apply stops only cell expand, unless it has a pin", async () => {
  const project = new Project({
    "shop.ts": "/** Pass @expand order.items here. @exapnd a.b */ export function f() {}",
  });
  expect(await verifyPins([project.shop])).toHaveLength(2);
  expect((await project.expand({ isImplied: true })).warnings).toHaveLength(2);
  expect(await project.refusal()).toContain("expected an option");
  const pinned = await expanded();
  pinned.write("shop.ts", order(`${BOTH} out`));
  expect(await pinned.refusal({ isImplied: true })).toContain("expected an option");
});

test("a model that is written before a tag adds properties gets a warning", async () => {
  const project = new Project({ "shop.ts": order("@expand codegen.pydantic @expand audit.stamped") });
  expect((await project.expand()).warnings).toEqual([
    expect.stringContaining("codegen.pydantic does not see changedAt"),
  ]);
});

test.each([
  ["paths", "@/order", { "tsconfig.json": `{ "compilerOptions": { "paths": { "@/*": ["./src/*"] } }, } // a comment` }],
  ["imports", "#order", { "package.json": '{ "imports": { "#order": "./src/order.ts" } }' }],
  ["a package's paths", "@/order", {
    "tsconfig.json": '{ "extends": "base/tsconfig.json" }',
    "node_modules/base/tsconfig.json": '{ "compilerOptions": { "paths": { "@/*": ["../../src/*"] } } }',
  }],
])("a tag behind %s is found and verified", async (_, specifier, settings) => {
  const project = await expanded({
    ...settings,
    "shop.ts": `import type { Order } from "${specifier}"; export function place(order: Order) {}`,
    "src/order.ts": order("@expand audit.stamped"),
  });
  expect(await project.types()).toContain("changedAt");
  expect(pinsFit([project.shop])).toBe(true);
  project.write("src/order.ts", order("@expand audit.other"));
  expect((await rejection(verifyPins([project.shop]))).code).toBe("FAILED_PRECONDITION");
});

test("a file that is written for editors is printed", async () => {
  const project = new Project({ "shop.ts": order("@expand audit.stamped"), "tsconfig.json": "{}" });
  expect(reportLines(await project.expand())).toEqual([
    "Order: changedAt from audit.stamped",
    `${project.path("cell-env.d.ts")}: written`,
  ]);
  expect(project.read("cell-env.d.ts")).toContain("shop.expand.d.ts");
});

test("a wrong answer is refused at the tag, also with force, and nothing is written", async () => {
  const project = new Project({
    "shop.ts": `${order("@expand audit.stamped @expand audit.told")}import "pad";`,
    "tsconfig.json": '{ "compilerOptions": { "baseUrl": "." } }',
    "node_modules/pad/index.js": "",
    "other.ts": "// mine",
    "util/index.ts": "// mine",
  });
  mkdirSync(project.path("real"));
  symlinkSync("real", project.path("link"));
  const file = (path: string) => ({ files: { "good.py": "", [path]: "text" } });
  const typed = (text: string) => ({ properties: { fine: "string", extra: text } });
  for (
    const [answer, message] of [
      [7, "audit.told failed on Order"],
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
      [file("link/out.py"), "link is a symbolic link"],
      [file("real"), "real is no plain file"],
      [file("shop.ts"), "a source file"],
      [file("other.ts"), "a source file"],
      [file("util.ts"), "would take the place of"],
      [file("other.js"), "would take the place of"],
      [file("pad.ts"), "would take the place of"],
      [file("Good.py"), "writes good.py, and audit.told writes Good.py"],
      [file("good.py/inside"), "Give one another path"],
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

test.skipIf(lacksTools("git"))("a project is told if git ignores its pins", async () => {
  const project = new Project({ "shop.ts": order(BOTH), ".gitignore": ".cell\n" });
  Bun.spawnSync(["git", "init"], { cwd: project.folder });
  expect((await project.expand()).warnings).toEqual([expect.stringContaining(`git ignores ${DECLARATION}, ${LOCK}`)]);
});
