import { expect, test } from "bun:test";
import { packageFiles, storeFiles } from "../../lib/package/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { NodeMachine } from "./harness/mod.ts";

const LINKS = `export function count(): number { return 7; }
export async function* all(): AsyncGenerator<number> { yield 1; yield 2; }`;

/** By service: its import, and an expression that calls `links.count`. */
const IMPORTERS = {
  namespace: [`import * as links from "cell:links";`, "links.count()"],
  mixed: [`import { all } from "cell:links"; import * as links from "cell:links"; void all;`, "links.count()"],
  dynamic: [`const { count } = await import("cell:links");`, "count()"],
  required: [`const links = require("cell:links");`, "links.count()"],
  packaged: [`import { viaPackage } from "client";`, "viaPackage()"],
  copied: [`import * as links from "cell:links"; const copy = { ...links };`, "copy.count()"],
  reexported: [`import { count } from "./barrel.ts";`, "count()"],
} as const;
type Importer = keyof typeof IMPORTERS;

function deployImporter(machine: NodeMachine, name: Importer): ReturnType<NodeMachine["deploy"]> {
  machine.write("barrel.ts", `export * from "cell:links";`);
  machine.write("node_modules/client/package.json", `{ "name": "client", "type": "module", "main": "index.js" }`);
  machine.write(
    "node_modules/client/index.js",
    `import { count as remote } from "cell:links"; export const viaPackage = () => remote();`,
  );
  const [head, call] = IMPORTERS[name];
  return machine.deploy(
    name,
    `${head}
    export function frontPage(): string { return "welcome"; }
    export async function statistics(): Promise<number> { return await ${call}; }`,
  );
}

async function expectAnswers(machine: NodeMachine, names: Importer[], method: string, answer: unknown): Promise<void> {
  for (const name of names) expect([name, await machine.call(name, method)]).toEqual([name, answer]);
}

test("a deployed service starts while a service that it imports is away, however it imports it", async () => {
  await using machine = await NodeMachine.up();
  const names = Object.keys(IMPORTERS) as Importer[];
  await machine.deploy("links", LINKS);
  for (const name of names) await deployImporter(machine, name);
  await expectAnswers(machine, names, "statistics", 7);

  await machine.ok(["rm", "links"]);
  await machine.ok(["down"]);
  await machine.ok(["up"]);
  await expectAnswers(machine, names, "frontPage", "welcome");

  // What the deploys recorded does not tie the importers to the types of that time.
  await machine.deploy("links", `export function count(step?: number): 8 | 9 { return step ? 9 : 8; }`);
  await expectAnswers(machine, names, "statistics", 8);
});

test("a package without a record of the imported methods starts, too, and finds them later", async () => {
  await using machine = await NodeMachine.up();
  const names: Importer[] = ["namespace", "mixed", "dynamic", "required", "packaged"];
  for (const name of names) {
    expect((await deployImporter(machine, name)).stderr).toContain(`"cell:links" does not answer`);
  }
  await machine.deploy(
    "reader",
    `import * as links from "cell:links";
    export async function read(method: string): Promise<number[]> { return await Array.fromAsync(links[method]()); }
    export function text(): string { return JSON.stringify(links); }`,
  );
  expect(await machine.call<string>("reader", "text")).toBe("{}");
  await machine.deploy("links", LINKS);
  await expectAnswers(machine, names, "statistics", 7);
  expect(await machine.call<number[]>("reader", "read", "all")).toEqual([1, 2]);
});

test("a package of an earlier version that offers another service's methods as its own starts without it", async () => {
  await using machine = await NodeMachine.up();
  await machine.deploy("links", LINKS);
  await machine.deploy(
    "front",
    `export * from "cell:links"; export function frontPage(): string { return "welcome"; }`,
  );
  const { services } = await machine.status();
  const files = packageFiles(services.find(({ name }) => name === "front")!.releases[0]!.package);
  const manifest = JSON.parse(new TextDecoder().decode(files.get("manifest.json")));
  const earlier = Buffer.from(JSON.stringify({ ...manifest, remoteImports: { links: ["*"] } }));
  const { sha256 } = storeFiles(Bun.SHA256.hash(earlier, "hex"), files.set("manifest.json", earlier));
  for (const name of ["front", "links"]) await machine.ok(["rm", name]);

  await using agent = await connectToAgent();
  await agent.deploy({ service: "front", package: sha256, mode: "deploy" });
  expect(await machine.call<string>("front", "frontPage")).toBe("welcome");
  await machine.deploy("links", LINKS);
  expect(await machine.call<number>("front", "count")).toBe(7);
});
