import { afterAll, expect, test } from "bun:test";
import { chmodSync, existsSync, mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { parseGitAddress, RemoteGitRepository } from "../../lib/registry/git/mod.ts";
import { git, GitServer } from "../../lib/registry/git/testing/mod.ts";
import { AuthorMachine } from "./author_machine.ts";

type Files = Record<string, string>;

const server = new GitServer();
afterAll(() => server[Symbol.asyncDispose]());

const PRICE = "export const price = (): number => 1;\n";
const USES_PACK = 'import { one } from "pack";\nexport const price = (): number => one;\n';
/** Shows that it ran. */
const MACRO =
  'export const now = (): number => (require("node:fs").writeFileSync(process.env.HOME + "/ran", ""), 1);\n';
const USES_MACRO =
  'import { now } from "./macro.ts" with { type: "macro" };\nexport const price = (): number => now();\n';

/** Shows that it ran, and reads a file that no import names. */
const LOADS_RATES = `const fs = require("node:fs");
fs.writeFileSync(process.env.HOME + "/ran", "");
export const one = fs.readFileSync(require("node:path").join(import.meta.dir, "../../rates.txt")).length;
`;

function pack(folder: string, code = "export const one = 1;\n"): Files {
  return { [`${folder}/package.json`]: '{ "name": "pack", "type": "module" }', [`${folder}/index.js`]: code };
}

function machineWith(files: Files): AuthorMachine {
  const machine = new AuthorMachine();
  for (const [name, text] of Object.entries(files)) machine.write(name, text);
  return machine;
}

async function verifierOf(authority: string, ...mirrors: string[]): Promise<AuthorMachine> {
  const machine = new AuthorMachine();
  await machine.cell(["registry", "trust", "alice", authority, ...mirrors.flatMap((mirror) => ["--mirror", mirror])]);
  return machine;
}

function sourceFiles(repository: string, sha256: string): string[] {
  return git(repository, "ls-tree", "-r", "--name-only", `refs/cell/source/${sha256}:files`).split("\n");
}

test("the source holds exactly the files that were read, and gives the same bytes in other surroundings", async () => {
  await using alice = machineWith({
    "package.json": '{ "type": "commonjs" }',
    "my shop/cell.toml": '[cell]\nname = "shop"\nentry = "src/main.tsx"\n[cell.env]\nPASSWORD = "secret"\n',
    "my shop/tsconfig.json": '{ "extends": "./base.json" }',
    "my shop/base.json": '{ "compilerOptions": { "jsxImportSource": "pack", "paths": { "@/*": ["./src/*"] } } }',
    "my shop/src/main.tsx":
      'import type { Item } from "@/item";\nimport { one } from "pack";\nimport text from "./a.txt";\n' +
      "export const page = (item: Item): string => String(<b>{one}{text}</b>);\n",
    "my shop/src/item.ts": "export interface Item { name: string }\n",
    "my shop/src/a.txt": "größer",
    "my shop/src/unused.ts": PRICE,
    "my shop/.env": "PASSWORD=secret",
    ...pack("my shop/node_modules/pack"),
    "my shop/node_modules/pack/jsx-dev-runtime.js": "export const jsxDEV = () => 1;\n",
    "my shop/node_modules/pack/README.md": "",
  });
  const { path, url } = server.create("shop.git");
  const { authority, package: sha256 } = await alice.publish("my shop", [url], { env: { NODE_ENV: "production" } });
  expect(sourceFiles(path, sha256)).toEqual([
    "base.json",
    "cell.toml",
    ...["index.js", "jsx-dev-runtime.js", "package.json"].map((name) => `node_modules/pack/${name}`),
    ...["a.txt", "item.ts", "main.tsx"].map((name) => `src/${name}`),
    "tsconfig.json",
  ]);

  await using bob = await verifierOf(authority, url);
  bob.write("project/tsconfig.json", '{ "compilerOptions": { "jsxImportSource": "other" } }');
  const project = join(bob.folder, "project");
  const env = { TZ: "Asia/Tokyo", LC_ALL: "tr_TR.UTF-8", TMPDIR: project, NODE_ENV: "test" };
  const verified = await bob.cell(["registry", "verify", "shop", "--source", "../review"], { env, cwd: project });
  expect(verified).toEqual({ exit: 0, stdout: `shop 1: same bytes, ${sha256.slice(0, 8)}\n`, stderr: "" });
  expect(readFileSync(join(bob.folder, "review/cell.toml"), "utf8")).not.toContain("secret");
});

test("the settings of a release are in its package, and a rebuild gives the same", async () => {
  await using alice = machineWith({
    "slow/cell.toml": '[cell]\nstart_timeout = "2m"\ndrain_timeout = "45s"\n[cell.env]\nA = "b"\n',
    "slow/slow.ts": PRICE,
  });
  const { url } = server.create("slow.git");
  const { authority, package: sha256 } = await alice.publish("slow", [url]);
  await using bob = await verifierOf(authority, url);
  expect((await bob.cell(["registry", "verify", "slow"])).stdout).toContain("same bytes");
  expect(JSON.parse(readFileSync(join(alice.home, "packages", sha256, "manifest.json"), "utf8")).settings)
    .toEqual({ "cell.drain_timeout": "45s", "cell.start_timeout": "2m" });
});

test("a Cell.toml is published as cell.toml, without its variables", async () => {
  await using alice = machineWith({
    "shop/Cell.toml": '[cell.access]\nallow = ["teller"]\n[cell.env]\nPASSWORD = "secret"\n',
    "shop/shop.ts": PRICE,
  });
  const { path, url } = server.create("capitals.git");
  const { package: sha256 } = await alice.publish("shop", [url]);
  expect(sourceFiles(path, sha256)).toEqual(["cell.toml", "shop.ts"]);
  const published = git(path, "show", `refs/cell/source/${sha256}:files/cell.toml`);
  expect([published.includes("teller"), published.includes("secret")]).toEqual([true, false]);
});

test("a service that is packed as its files is verified, too, without loading its npm packages", async () => {
  await using alice = machineWith({
    "tool/cell.toml": '[cell]\nfiles = ["bin/*"]\n',
    "tool/index.ts": USES_PACK,
    "tool/bin/run": "#!/bin/sh\n",
    ...pack("tool/node_modules/pack", LOADS_RATES),
    "tool/rates.txt": "1",
  });
  chmodSync(join(alice.folder, "tool/bin/run"), 0o755);
  const { path } = server.create("tool.git");
  const { authority, package: sha256 } = await alice.publish("tool", [path]);
  expect(JSON.parse(git(path, "show", `refs/cell/package/${sha256}:manifest.json`)).tree.executables).toEqual([
    "app/bin/run",
  ]);
  expect(git(path, "show", `refs/cell/package/${sha256}:app/rates.txt`)).toBe("1");
  await using bob = await verifierOf(authority, path);
  expect(await bob.cell(["registry", "verify", "tool"])).toMatchObject({ exit: 0, stderr: "" });
  expect(existsSync(join(bob.folder, "ran"))).toBe(false);
});

test.each<[string, Files, RegExp, link?: string]>([
  [
    "a tsconfig.json further up",
    { "tsconfig.json": "{}", "s/index.ts": PRICE },
    /tsconfig.json applies from further up/,
  ],
  [
    "a tsconfig.json that extends one further up",
    { "base.json": "{}", "s/tsconfig.json": '{ "extends": "../base.json" }', "s/index.ts": PRICE },
    /base.json lies outside of/,
  ],
  ["a hoisted package", { ...pack("node_modules/pack"), "s/index.ts": USES_PACK }, /index.js is installed further up/],
  ["a linked package", { ...pack("work"), "s/index.ts": USES_PACK }, /node_modules\/pack.* a symbolic link/, "pack"],
  [
    "a linked node_modules",
    { ...pack("work/pack"), "s/index.ts": USES_PACK },
    /node_modules\/pack.* a symbolic link/,
    "",
  ],
  ["a macro", { "s/macro.ts": MACRO, "s/index.ts": USES_MACRO }, /index.ts:2:[^]*a macro can put the time/],
  [
    "a service that cell.toml does not list",
    {
      "s/index.ts": `import "./part.ts";\n${PRICE}`,
      "s/part.ts": '// "cell:ledger"\n\nimport type { A } from "cell:ledger";\n',
    },
    /part.ts:3:[^]*ledger = \{ authority = "ed25519:..."/,
  ],
])("%s is refused with its place, and nothing is signed", async (_, files, message, link = undefined) => {
  await using alice = machineWith(files);
  if (link !== undefined) {
    if (link !== "") mkdirSync(join(alice.folder, "s/node_modules"));
    symlinkSync(join(alice.folder, "work"), join(alice.folder, "s/node_modules", link));
  }
  expect(await alice.cell(["registry", "publish", "s"])).toEqual({
    exit: 1,
    stdout: "",
    stderr: expect.stringMatching(message),
  });
  expect(["home/keys", "ran"].filter((path) => existsSync(join(alice.folder, path)))).toEqual([]);
});

test("a release is built against the published schema of a dependency, never against one recorded here", async () => {
  await using alice = new AuthorMachine();
  const { path } = server.create("calls.git");
  const { authority } = await alice.publish(alice.service("ledger", 1), [path]);
  const listing = (name: string) => `${name} = { authority = "${authority}", mirrors = ["${path}"] }\n`;
  alice.write(
    "shop/index.ts",
    'import { price } from "cell:ledger";\nimport "cell:later";\nexport const total = () => price("a");\n',
  );
  alice.write("shop/cell.toml", `[cell]\n${listing("ledger")}${listing("later")}`);
  const { package: sha256 } = await alice.publish("shop", [path]);
  expect(sourceFiles(path, sha256)).toEqual([".cell/types/ledger.schema.json", "cell.toml", "index.ts"]);
  await using bob = await verifierOf(authority, path);
  expect(await bob.cell(["registry", "verify", "shop"])).toMatchObject({ exit: 0, stderr: "" });

  alice.write(
    "shop/.cell/types/later.schema.json",
    readFileSync(join(alice.folder, "shop/.cell/types/ledger.schema.json"), "utf8"),
  );
  const refused = await alice.cell(["registry", "publish", "shop"]);
  expect(refused).toMatchObject({ exit: 1, stderr: expect.stringContaining("a later that is not the published one") });
});

test("a mirror with another source is named, none of its code runs, and the next one is asked", async () => {
  await using alice = new AuthorMachine();
  const bad = server.create("bad.git");
  const good = server.create("good.git");
  const { authority, package: sha256 } = await alice.publish(alice.service("exchange", 42), [bad.path, good.path]);
  await using bob = await verifierOf(authority, bad.path);
  const repository = new RemoteGitRepository(parseGitAddress(bad.path));
  const ref = `refs/cell/source/${sha256}`;
  const original = await repository.read(ref, [""]);
  const verifyWith = async (files: Files, ...words: string[]) => {
    const changed = Object.entries(files).map(([name, text]) => [name, Buffer.from(text)] as const);
    await repository.snapshot(ref, new Map([...original!, ...changed]), "Other");
    return await bob.cell(["registry", "verify", "exchange", ...words]);
  };
  const other = await verifyWith({ "files/bunfig.toml": 'preload = ["./index.ts"]' }, "--source", "review");
  expect(existsSync(join(bob.folder, "review"))).toBe(false);
  expect(other).toMatchObject({
    exit: 1,
    stdout: "",
    stderr: expect.stringContaining(`from ${bad.path}: wrong hash`),
  });
  const outside = await verifyWith({
    "source.json": '{ "format": 1, "service": "exchange", "start": "../a", "executables": [], "opened": [] }',
  });
  expect(outside).toMatchObject({ exit: 1, stderr: expect.stringContaining("the source is damaged") });
  await bob.cell(["registry", "trust", "alice", "--mirror", good.path]);
  const next = await verifyWith({ "files/index.ts": USES_MACRO, "files/macro.ts": MACRO });
  expect(next).toMatchObject({ exit: 0, stderr: expect.stringContaining("wrong hash") });
  expect(existsSync(join(bob.folder, "ran"))).toBe(false);

  for (const mirror of [bad, good]) git(mirror.path, "update-ref", "-d", ref);
  const none = await bob.cell(["registry", "verify", "exchange"]);
  expect(none).toMatchObject({ exit: 3, stderr: expect.stringContaining("no mirror and no peer has its source") });
});
