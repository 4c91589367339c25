import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { GitServer } from "../../lib/registry/git/testing/mod.ts";
import { type ClusterNode, TestCluster } from "../harness/mod.ts";
import { publish, type Published, writeService } from "./publish_service_fixture.ts";

const LEDGER = `import { writeFileSync } from "node:fs";
writeFileSync("ran", "");
export const balance = (): number => 40;
export const setting = (): string => process.env.RATE ?? "none";
export const canRead = (path: string): Promise<boolean> => Bun.file(path).text().then(() => true, () => false);`;
const LEDGER_OF_TEXTS = `export const balance = (): string => "forty-one";`;
const BOBS_LEDGER = `import { name } from "cell:shop";
export async function owner(): Promise<string> { return "ledger of " + await name(); }`;
const BOBS_SHOP = `import { owner } from "cell:ledger";
export const name = (): string => "bob";
export async function ask(): Promise<string> { return await owner(); }`;
const REPORT = `import { balance } from "cell:ledger";
export async function total(): Promise<number> { return await balance() + 2; }`;
const TALLY = `import { method } from "cell";
export const add = method({ on: "found" }, (found: { amount: number }): void => console.log(found.amount));`;
const scannerOf = (type: string) =>
  `import { event } from "cell";
export const found = event<{ amount: ${type} }>("found");
export const scan = (): number => 1;`;

const server = new GitServer();
const mirror = server.create("mirror.git").url;
const machines = TestCluster.ofHomes({ alice: {}, bob: {}, node: {} });
const [alice, bob, node] = machines.nodes as [ClusterNode, ClusterNode, ClusterNode];
const install = (...args: string[]) => node.cell(["registry", "install", ...args]);
const releasesOf = async (name: string) =>
  (await node.status()).services.find((service) => service.name === name)?.releases.map((one) => one.package);
let ledger: Published;
let bobKey: string;

beforeAll(async () => {
  const publishCycle = async () => {
    bobKey =
      (await publish(bob, { name: "shop", source: 'export const name = (): string => "bob";' }, mirror)).authority;
    await publish(bob, { name: "ledger", source: BOBS_LEDGER, calls: { shop: bobKey } }, mirror);
    await publish(bob, { name: "shop", source: BOBS_SHOP, calls: { ledger: bobKey } }, mirror);
  };
  [ledger] = await Promise.all([publish(alice, { name: "ledger", source: LEDGER }, mirror), publishCycle(), node.up()]);
});

afterAll(async () => {
  await machines[Symbol.asyncDispose]();
  await server[Symbol.asyncDispose]();
});

test("check installs a dependency of cell.toml without trust, locks it, knows its types, and runs none of its code", async () => {
  const file = writeService(node, {
    name: "report",
    source: REPORT,
    calls: { ledger: ledger.authority },
    hint: mirror,
  });
  const { stderr } = await node.ok(["check", file]);
  expect(stderr).toContain(`, from mirror ${mirror}\nok: ${file}, checked against ledger`);
  const lock = readFileSync(join(node.folder, "report/cell.lock"), "utf8");
  expect(lock).toBe(`ledger ${ledger.authority} 1 ${ledger.package}\n`);
  expect(await node.ask("instances")).toEqual([]);
  expect(existsSync(join(node.home, "data/ledger/ran"))).toBe(false);
});

test("deploy asks no mirror when nothing is missing, and the first call wakes the dependency", async () => {
  let requests = 0;
  server.interfere = (_, serve) => (requests++, serve());
  await node.ok(["deploy", "report"]);
  expect(requests).toBe(0);
  expect(await node.call<number>("report", "total")).toBe(42);
  expect(existsSync(join(node.home, "data/ledger/ran"))).toBe(true);
});

test("two trusted authors of one name exit with 2, and another author's service is never replaced", async () => {
  await node.ok(["registry", "trust", "alice", ledger.authority, "--mirror", mirror]);
  await node.ok(["registry", "trust", "bob", bobKey, "--mirror", mirror]);
  const [either, namesake, needsNamesake, overOwn] = await Promise.all([
    install("ledger"),
    install("bob/ledger"),
    install("shop"),
    install("alice/ledger", "--as", "report"),
  ]);
  expect(either).toMatchObject({ exit: 2, stderr: expect.stringMatching(/alice\/ledger[^]*bob\/ledger/) });
  for (const refused of [namesake, needsNamesake]) {
    expect(refused).toMatchObject({ exit: 1, stderr: expect.stringContaining(`install ${bobKey}/ledger --as NAME`) });
  }
  expect(overOwn).toMatchObject({ exit: 1, stderr: expect.stringContaining("deployed from files") });
  expect((await node.status()).services.map(({ name }) => name)).toEqual(["ledger", "report"]);
  expect(await releasesOf("ledger")).toEqual([ledger.package]);
});

test("--as lets both authors' services live on one node, and a cycle finds the renamed one", async () => {
  const { stdout } = await install("bob/ledger", "--as", "bob-ledger");
  expect(stdout).toMatch(/^ledger 1 of bob as bob-ledger, from .*; shop 2 came along\n$/);
  expect(await node.call<string>("shop", "ask")).toBe("ledger of bob");
  expect(await node.call<number>("ledger", "balance")).toBe(40);
  expect((await install("bob-ledger")).stdout).toBe("ledger 1 of bob as bob-ledger is installed already\n");
});

test("--env swaps a service that is awake, and it stays in the sandbox of installed code", async () => {
  expect((await install("alice/ledger", "--env", "RATE=7")).exit).toBe(0);
  expect(await node.call<string>("ledger", "setting")).toBe("7");
  expect(await node.call<boolean>("ledger", "canRead", "ran")).toBe(true);
  expect(await node.call<boolean>("ledger", "canRead", join(node.folder, "report/report.ts"))).toBe(false);
});

test("a release that breaks callers runs beside the old one, and each caller reaches its own", async () => {
  const second = await publish(alice, { name: "ledger", source: LEDGER_OF_TEXTS }, mirror);
  expect((await install("alice/ledger")).stdout).toContain("ledger has several species now");
  expect(await releasesOf("ledger")).toEqual([ledger.package, second.package]);
  expect(await node.call<string>("ledger", "balance")).toBe("forty-one");
  expect(await node.call<number>("report", "total")).toBe(42);

  // The locked release comes back for `run`, and callers without types still get the latest.
  await node.ok(["rm", "ledger", "--species", ledger.species]);
  const script = node.write("report/once.ts", 'import { balance } from "cell:ledger";\nconsole.log(await balance());');
  expect((await node.ok(["run", script])).stdout).toBe("40\n");
  expect(await releasesOf("ledger")).toEqual([ledger.package, second.package]);

  node.write("report/cell.lock", "<<<<<<< HEAD\n=======\n>>>>>>> theirs\n");
  await node.ok(["registry", "install", "--update"], { cwd: join(node.folder, "report") });
  expect(readFileSync(join(node.folder, "report/cell.lock"), "utf8")).toEndWith(` 2 ${second.package}\n`);
  expect(readFileSync(join(node.folder, "report/.cell/types/ledger.d.ts"), "utf8")).toContain("Promise<string>");
});

test("the files of a removed service go to no other author, and no service gets the name of a role", async () => {
  await node.ok(["rm", "ledger"]);
  const [heir, role] = await Promise.all([install("bob/ledger"), install("bob/shop", "--as", "consensus")]);
  expect(heir).toMatchObject({ exit: 1, stderr: expect.stringContaining("has left its files in") });
  expect(role).toMatchObject({ exit: 1, stderr: expect.stringContaining("a role of cell has this name") });
  expect((await install("alice/ledger")).stdout).toBe("ledger 2 of alice, from this node's copy\n");
});

test("a release whose events break a handler needs --force", async () => {
  const first = await publish(alice, { name: "scanner", source: scannerOf("number") }, mirror);
  writeService(node, { name: "tally", source: TALLY, calls: { scanner: first.authority }, hint: mirror });
  await Promise.all([node.ok(["deploy", "tally"]), install("scanner", "--as", "spare")]);
  await publish(alice, { name: "scanner", source: scannerOf("string") }, mirror);
  expect(await install("scanner")).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining("the handler tally.add cannot take found as scanner publishes it: amount"),
  });
  expect(await releasesOf("scanner")).toEqual([first.package]);

  const forced = await install("scanner", "--force");
  expect(forced.stdout).toBe("scanner 2 of alice, from this node's copy, instead of release 1\n");
  expect(forced.stderr).toMatch(/^warning: the handler tally\.add [^]*To update it: cell registry install spare\n$/);
});

test("check keeps a later release, and install goes back to cell.lock, and empties that after the last dependency has gone", async () => {
  expect((await node.ok(["check", "tally/tally.ts"])).stderr).toMatch(
    /scanner 1 of alice is not installed: release 2 is, and answers its callers\nto go back .*: cell registry install\n/,
  );
  const { stdout } = await node.ok(["registry", "install"], { cwd: join(node.folder, "tally") });
  expect(stdout).toBe("scanner 1 of alice, from this node's copy, instead of release 2\n");
  writeService(node, { name: "tally", source: TALLY });
  const project = { cwd: join(node.folder, "tally") };
  const lock = join(node.folder, "tally/cell.lock");
  expect(await node.ok(["registry", "install", "--dry-run"], project)).toMatchObject({
    stdout: "",
    stderr: "cell.toml has no dependencies, so cell.lock would be emptied\n",
  });
  expect(readFileSync(lock, "utf8")).not.toBe("");
  await node.ok(["registry", "install"], project);
  expect(readFileSync(lock, "utf8")).toBe("");
  rmSync(lock);
  expect(await node.cell(["registry", "install", "--dry-run"], project)).toMatchObject({ exit: 2 });
});

test("an earlier cell.lock brings its release back while the service is awake, and its types", async () => {
  const project = { cwd: join(node.folder, "forecast") };
  const source = "export const celsius = (): number => 21;";
  await publish(alice, { name: "weather", source }, mirror);
  writeService(node, { name: "forecast", source, calls: { weather: ledger.authority }, hint: mirror });
  await node.ok(["registry", "install"], project);
  const lock = readFileSync(join(project.cwd, "cell.lock"), "utf8");
  const windy = await publish(alice, {
    name: "weather",
    source: `${source.replace("21", "-300")}\nexport const wind = (): number => 1;`,
  });
  await node.ok(["registry", "install", "--update"], project);
  expect(await node.call<number>("weather", "celsius")).toBe(-300);
  node.write("forecast/cell.lock", lock);
  await node.ok(["registry", "install"], project);
  expect(await node.call<number>("weather", "celsius")).toBe(21);
  expect(readFileSync(join(project.cwd, "cell.lock"), "utf8")).toBe(lock);
  expect(readFileSync(join(project.cwd, ".cell/types/weather.d.ts"), "utf8")).not.toContain("wind");

  // With two lines for the service, the types of the later lock file choose neither.
  const second = `${lock}weather ${ledger.authority} 2 ${windy.package}\n`;
  await publish(alice, { name: "weather", source: "export const kelvin = (): number => 294;" });
  await node.ok(["registry", "install", "--update"], project);
  node.write("forecast/cell.lock", second);
  await node.ok(["registry", "install"], project);
  expect(readFileSync(join(project.cwd, "cell.lock"), "utf8")).toEndWith(` 2 ${windy.package}\n`);
});

test("an earlier cell.lock keeps a later release that another installed service needs", async () => {
  const project = { cwd: join(node.folder, "beach") };
  const source = "export const level = (): number => 1;";
  const caller = { source, calls: { tide: ledger.authority }, hint: mirror };
  await publish(alice, { name: "tide", source }, mirror);
  writeService(node, { name: "beach", ...caller });
  await node.ok(["registry", "install"], project);
  await publish(alice, { name: "tide", source: `${source}\nexport const speed = (): number => 9;` });
  await publish(alice, { name: "sail", ...caller }, mirror);
  expect(await install("sail")).toMatchObject({ exit: 0 });
  expect((await node.ok(["registry", "install"], project)).stdout).toContain("tide has several species now");
  expect(await node.call<number>("tide", "speed")).toBe(9);
});

test("an earlier cell.lock keeps a later release for the deployed services that import its methods", async () => {
  const source = "export const euro = (): number => 1;";
  const write = (name: string, method: string): string =>
    writeService(node, {
      name,
      source: `import { ${method} } from "cell:coins"; export const price = (): Promise<number> => ${method}();`,
      calls: { coins: ledger.authority },
      hint: mirror,
    });
  const project = { cwd: join(node.folder, "blog") };
  await publish(alice, { name: "coins", source }, mirror);
  write("blog", "euro");
  await node.ok(["registry", "install"], project);
  await publish(alice, { name: "coins", source: `${source}\nexport const yen = (): number => 160;` });
  await node.ok(["deploy", write("cafe", "euro"), "--observe", "0"]);
  expect((await node.ok(["registry", "install"], project)).stdout).toContain("instead of release 2");
  expect(await node.call<number>("cafe", "price")).toBe(1);
  await node.ok(["deploy", write("kiosk", "yen"), "--observe", "0"]);
  await node.ok(["deploy", write("stall", "yen"), "--observe", "0"]);
  await node.ok(["stop", "stall"]);
  expect((await node.ok(["registry", "install"], project)).stdout)
    .toContain("release 2 of coins stays too, because kiosk, stall may need it");
  expect(await node.call<number>("kiosk", "price")).toBe(160);
});

test("a path or a version in place of a name exits with 2", async () => {
  const [path, version] = await Promise.all([install("./ledger"), install("ledger@1")]);
  expect(path).toMatchObject({ exit: 2, stderr: expect.stringContaining("is a path") });
  expect(version).toMatchObject({ exit: 2, stderr: expect.stringContaining("write the name alone") });
});

test("an application installs only after its checks, and its stage changes no installed service", async () => {
  const source = "export const rate = (): number => 1;";
  const first = await publish(alice, { name: "rates", source }, mirror);
  const writePrices = (body: string) => {
    node.write("store/prices/index.ts", `import { rate } from "cell:rates";\nexport const price = ${body};`);
  };
  node.write("store/cell.toml", "[app]\n");
  node.write("store/prices/cell.toml", `[cell]\nrates = { authority = "${first.authority}", mirrors = ["${mirror}"] }`);
  const deploy = async (...args: string[]) => (await node.cell(["deploy", "store", "--observe", "0", ...args])).stderr;
  writePrices("(): Promise<string> => rate()");
  expect(await deploy()).toContain("Nothing was changed");
  expect(await releasesOf("rates")).toBeUndefined();
  writePrices("(): Promise<number> => rate()");
  expect(await deploy("--stage", "pr-17")).toContain('[app] shared = ["rates"]');
  expect(await deploy()).toContain("store is deployed");
  expect(await node.call<number>("prices", "price")).toBe(1);

  node.write("store/cell.toml", '[app]\nshared = ["rates"]\n');
  const second = await publish(alice, { name: "rates", source: source.replace("1", "2") });
  node.write("store/prices/cell.lock", `rates ${second.authority} 2 ${second.package}\n`);
  expect(await deploy("--stage", "pr-17")).toContain("a stage does not change production");
  expect(await releasesOf("rates")).toEqual([first.package]);
  node.write("store/cell.toml", "[app]\n[stage.pr-17.prices.dependencies]\n");
  expect(await deploy("--stage", "pr-17")).toContain("the same services from the registry as production");
});
