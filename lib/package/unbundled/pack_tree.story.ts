import { expect, test } from "bun:test";
import {
  chmodSync,
  cpSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { rejection } from "../../base/testing/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { assertRunsHere, buildPackage, openPackage, readArchive, storeArchive } from "../mod.ts";
import { ownPlatform, platformsOf } from "../format/native_platform.ts";
import { parseTree } from "../format/tree_manifest.ts";

const METHOD = "export function f(): number { return 1; }\n";

/** Builds `p/a.ts` of a project with these files; `names` are those of the package's tree, without `app/`. */
async function pack(place: TestHome, files: Record<string, string>) {
  for (const [name, text] of Object.entries(files)) {
    place.write(`p/${name}`, name.endsWith("a.ts") ? `${text}\n${METHOD}` : text);
  }
  const built = await buildPackage(join(place.folder, "p/a.ts"));
  const { manifest } = await openPackage(built.sha256);
  const names = Object.keys(manifest.files).filter((name) => name.includes("/")).map((name) =>
    name.replace(/^app\//, "")
  );
  return { ...built, manifest, names };
}

function link(place: TestHome, name: string, target: string): void {
  mkdirSync(dirname(join(place.folder, name)), { recursive: true });
  symlinkSync(join(place.folder, target), join(place.folder, name));
}

const BESIDE = {
  "views/a.html": "",
  "views/mail/b.html": "",
  "jobs/one.ts": 'import "../shared.ts";',
  "jobs/one.test.ts": "",
  "shared.ts": "",
  ".env": "SECRET=1",
};
const PATH =
  'import path, { dirname, join } from "node:path"; import { fileURLToPath } from "node:url"; declare const x: string;';
const JOB = ["jobs/one.ts", "shared.ts"];

test.each([
  ['new URL("./views/a.html", import.meta.url)', ["views/a.html"]],
  ['join(import.meta.dir, "views")', ["views/a.html", "views/mail/b.html"]],
  ['path.resolve(__dirname, "views", "mail", x)', ["views/mail/b.html"]],
  ["`${import.meta.dirname}/views/${x}.html`", ["views/a.html"]],
  ['const here = dirname(fileURLToPath(import.meta.url)); String(here + "/views/mail")', ["views/mail/b.html"]],
  ['new Worker(new URL("jobs/one.js", import.meta.url).href)', JOB],
  ['import.meta.resolve("./jobs/one.ts")', JOB],
  ['import job from "./jobs/one.ts" with { type: "file" }; String(job)', JOB],
  ["import(`./jobs/${x}.ts`)", JOB],
  ['import("./jobs/" + x)', JOB],
  ['[__dirname + "/jobs/*.{ts,js}"]', JOB],
  ["String(`file://${__dirname}/views/a.html`)", ["views/a.html"]],
  ['join(__dirname, ".env")', []],
  ['join(__dirname, "not-yet.db")', []],
  ["import.meta.url === x", []],
])("%s takes what it can mean along, without a warning", async (code, expected) => {
  await using place = new TestHome();
  const { names, warnings } = await pack(place, { ...BESIDE, "a.ts": `${PATH}\n${code};` });
  expect({ names, warnings }).toEqual({ names: ["a.ts", ...expected], warnings: [] });
});

test("what cannot be known is warned of, with file and line", async () => {
  await using place = new TestHome();
  const code = `${PATH}\nimport(x);\njoin(__dirname, x);\nBun.file("views/a.html");\nimport("absent").catch(() => {});`;
  const { names, warnings } = await pack(place, { ...BESIDE, "a.ts": code });
  expect(names).toEqual(["a.ts"]);
  expect(warnings.map((warning) => warning.replace(`${place.folder}/p/`, ""))).toEqual([
    expect.stringMatching(/^a\.ts:2: the name of this import is only known when it runs/),
    expect.stringMatching(/^a\.ts:3: the path .* is only known when it runs/),
    expect.stringMatching(/^a\.ts:4: views\/a\.html is not in the working directory.*files = \["views\/a\.html"\]/),
    expect.stringMatching(/^a\.ts:5: absent is not installed/),
  ]);
});

test("no pattern and no link reaches out of the project, and what is excluded or written stays behind", async () => {
  await using place = new TestHome();
  place.write("other/key.pem", "");
  link(place, "p/views/up", "other");
  mkdirSync(join(place.folder, "p/uploads"));
  const files = {
    ...BESIDE,
    "count.txt": "",
    "a.ts": `${PATH} import { writeFileSync } from "node:fs";
      join(__dirname, "..", x, x); join(__dirname, "..", x, "key.pem");
      join(__dirname, "views");
      const count = join(__dirname, "count.txt"); writeFileSync(count, "");
      join(__dirname, "uploads");`,
  };
  await expect(pack(place, files)).rejects.toThrow(/a\.ts:3: .*views\/up\/key\.pem, where a link leads out/);
  const { names, warnings } = await pack(place, { "cell.toml": '[cell]\nexclude = ["views/up"]' });
  expect(names).toEqual(["a.ts", "views/a.html", "views/mail/b.html"]);
  expect(warnings).toEqual([
    expect.stringMatching(/a\.ts:2: the path .* only known when it runs/),
    expect.stringMatching(/a\.ts:2: the path .* only known when it runs/),
    expect.stringMatching(/a\.ts:4: this writes beside the source/),
    expect.stringMatching(/a\.ts:5: the empty folder .*uploads is not packed/),
  ]);
  expect((await pack(place, { "cell.toml": '[cell]\nfiles = ["!views/mail", "!views/up"]' })).names).toEqual([
    "a.ts",
    "views/a.html",
  ]);
});

test("a folder that another module exports is followed, and a view brings its engine", async () => {
  await using place = new TestHome();
  const { names, warnings } = await pack(place, {
    "package.json": '{ "dependencies": { "ejs": "1" } }',
    "node_modules/ejs/index.js": "",
    "lib/paths.ts": `${PATH} export const ROOT = join(import.meta.dir, "..");`,
    "lib/mod.ts": 'export * from "./paths.ts";',
    "views/one.ejs": "",
    "two.txt": "",
    "a.ts": `${PATH} import { ROOT as TOP } from "./lib/mod.ts"; import * as paths from "./lib/paths.ts";
      console.log(join(TOP, "views"), join(paths.ROOT, "two.txt"));`,
  });
  expect(names).toEqual(expect.arrayContaining(["views/one.ejs", "two.txt", "node_modules/ejs/index.js"]));
  expect(warnings).toEqual([]);
});

test("what createRequire loads is taken along, under any name", async () => {
  await using place = new TestHome();
  const { names, warnings } = await pack(place, {
    "node_modules/one/index.js": "",
    "node_modules/two/index.js": "",
    "three.cjs": "",
    "a.ts": `import { createRequire } from "node:module"; const load = createRequire(import.meta.url);
      load("one"); createRequire(import.meta.url)("two"); load("./three.cjs"); load("fs"); load("absent");`,
  });
  expect(names).toEqual(["a.ts", "node_modules/one/index.js", "node_modules/two/index.js", "three.cjs"]);
  expect(warnings).toEqual([expect.stringContaining("a.ts:2: absent is not installed")]);
});

test("a workspace package brings the dependencies that it names, and only what it would publish", async () => {
  await using place = new TestHome();
  link(place, "p/node_modules/kit", "p/kit");
  const files = {
    "package.json": '{ "dependencies": { "kit": "1" } }',
    "kit/package.json": '{ "files": ["assets"], "dependencies": { "transport": "1" } }',
    "kit/index.js": 'console.log({ target: "transport" }, import.meta.url);',
    "kit/node_modules/transport/index.js": "",
    ...Object.fromEntries(["assets/font", "assets/.token", ".npmrc", "keys/a.pem"].map((name) => [`kit/${name}`, ""])),
  };
  const needed = ["a.ts", "kit/index.js", "kit/node_modules/transport/index.js", "kit/package.json", "package.json"];
  expect((await pack(place, { ...files, "a.ts": 'import "kit";' })).names).toEqual(needed);
  expect((await pack(place, { "a.ts": 'import "kit"; console.log("kit");' })).names)
    .toEqual([...needed, "kit/assets/font"].sort());
});

test("paths from the working directory and the views of Express are warned of", async () => {
  await using place = new TestHome();
  const code = `${PATH}\njoin(process.cwd(), "jobs", x);\npath.resolve("shared.ts");\nconsole.log("view engine");`;
  expect((await pack(place, { ...BESIDE, "a.ts": code })).warnings.map((line) => /a\.ts:(\d: \S+)/.exec(line)![1]))
    .toEqual(["2: jobs", "3: shared.ts", "4: views"]);
});

test.each([
  ["class User {}", "class User {}", 2],
  ["const User = () => 1;", "function User() {}", 2],
  ["class User {} class User2 {} console.log(User2);", "class Other {} export { Other as User };", 1],
])("%s beside %s keeps its name", async (one, other, format) => {
  await using place = new TestHome();
  const { manifest } = await pack(place, {
    "b.ts": format === 1 ? other : `export ${other}`,
    "a.ts": `import { User as Other } from "./b.ts"; ${one} console.log(User.name, Other.name);`,
  });
  expect<number>(manifest.format).toBe(format);
});

test("a mention in a comment leaves a service a bundle of the first format", async () => {
  await using place = new TestHome();
  const { manifest } = await pack(place, { "a.ts": "// import.meta.dir, new Worker(x)" });
  expect([manifest.format, Object.keys(manifest.files)]).toEqual([1, ["schema.json", "service.js"]]);
});

test("cell.toml names files and packages, and is told when there are none", async () => {
  await using place = new TestHome();
  const { names, manifest } = await pack(place, {
    ...BESIDE,
    "a.ts": "",
    "node_modules/driver/index.js": "",
    "cell.toml": '[cell]\nfiles = ["views/**", "!views/mail"]\nexternal = ["driver"]\n',
  });
  expect([names, manifest.tree!.shown]).toEqual([["a.ts", "node_modules/driver/index.js", "views/a.html"], {
    "views/a.html": "app/views/a.html",
  }]);
  for (
    const [line, message] of [
      ['files = ["veiws/**"]', 'no file matches "veiws/**"'],
      ['external = ["other"]', "no package other is installed"],
      ["files = [3]", "cell.toml:2: [cell] files: expected a list"],
    ] as const
  ) expect((await rejection(pack(place, { "cell.toml": `[cell]\n${line}\n` }))).message).toContain(message);
});

const PACKAGES = {
  "package.json": '{ "dependencies": { "reader": "1", "plain": "1", "transport": "1", "unused": "1" } }',
  "node_modules/reader/package.json": '{ "dependencies": { "inner": "1" }, "optionalDependencies": { "gone": "1" } }',
  "node_modules/reader/index.js": 'exports.folder = __dirname; exports.later = () => require("not-installed");',
  "node_modules/reader/index.d.ts": "export {};",
  "node_modules/reader/data/font.afm": "",
  "node_modules/inner/tool": "#!/bin/sh\n",
  "node_modules/plain/index.js": "",
  "node_modules/plain/other.js": "",
  "node_modules/transport/index.js": "",
  "node_modules/unused/index.js": "",
  "a.ts": 'import "reader"; import "plain"; console.log({ target: "transport" });',
};

test("a package that looks for its files is taken whole, with its dependencies; of others what is imported", async () => {
  await using place = new TestHome();
  expect((await pack(place, PACKAGES)).names.map((name) => name.replace("node_modules/", ""))).toEqual([
    "a.ts",
    "inner/tool",
    "plain/index.js",
    "reader/data/font.afm",
    "reader/index.js",
    "reader/package.json",
    "transport/index.js",
    "package.json",
  ]);
});

test("a tree is the same wherever it lies, and arrives on another machine with its links and programs", async () => {
  await using place = new TestHome();
  place.write("store/node_modules/linked/index.js", "exports.folder = __dirname;");
  link(place, "p/node_modules/linked", "store/node_modules/linked");
  chmodSync(place.write("p/run.sh", "#!/bin/sh\n"), 0o755);
  const { sha256, path } = await pack(place, { "a.ts": 'import "linked"; console.log(`${__dirname}/run.sh`);' });
  cpSync(join(place.folder, "p"), join(place.folder, "far/away"), { recursive: true });
  expect((await buildPackage(join(place.folder, "far/away/a.ts"))).sha256).toBe(sha256);

  const chunks = await Array.fromAsync(readArchive(sha256));
  rmSync(path, { recursive: true });
  await storeArchive(sha256, new Blob(chunks as Uint8Array<ArrayBuffer>[]).stream());
  await openPackage(sha256);
  expect(realpathSync(join(path, "app/node_modules/linked"))).toBe(
    join(realpathSync(path), "linked/0/node_modules/linked"),
  );
  expect(statSync(join(path, "app/run.sh")).mode & 0o777).toBe(0o500);

  rmSync(join(path, "app/node_modules/linked"));
  symlinkSync(place.folder, join(path, "app/node_modules/linked"));
  expect((await rejection(openPackage(sha256))).code).toBe("DATA_LOSS");
});

test.skipIf(process.platform !== "linux")(
  "a node of another platform refuses native files by their package's name",
  async () => {
    await using place = new TestHome();
    const program = readFileSync("/bin/sh");
    const foreign = Buffer.from(program);
    foreign.writeUInt16LE(40, 18);
    expect(platformsOf(foreign)).toEqual([expect.stringMatching(/^linux-arm\b/)]);
    writeFileSync(place.write("p/node_modules/engine-here/engine", ""), program);
    const { manifest } = await pack(place, {
      "node_modules/engine-here/package.json": '{ "os": ["linux"] }',
      "node_modules/engine/package.json": '{ "optionalDependencies": { "engine-here": "1" } }',
      "node_modules/engine/index.js": 'require("engine-" + process.arch);',
      "a.ts": 'import "engine";',
    });
    expect(manifest.tree!.native).toEqual({ engine: platformsOf(program) });
    assertRunsHere(manifest);
    expect(() => assertRunsHere({ ...manifest, tree: { ...manifest.tree!, native: { engine: platformsOf(foreign) } } }))
      .toThrow(`running a on ${ownPlatform()}: engine has native files for linux-arm`);
  },
);

test.each([
  [{ entry: "app/other.ts" }, "tree.entry"],
  [{ links: { "app/out": "../elsewhere" } }, "tree.links"],
  [{ links: { "app/x": "app", "app/x/y": "app" } }, "tree.links"],
  [{ links: { "app": "linked/0" } }, "tree.links"],
  [{ executables: ["../x"] }, "tree.executables"],
  [{ shown: { "../x": "app/a.ts" } }, "tree.shown"],
  [{ options: { baseUrl: "../x" } }, "tree.options"],
  [{ options: { paths: { "*": ["app/../../*"] } } }, "tree.options"],
  [{ native: { a: "linux" } }, "tree.native"],
])("a manifest with %j is refused", (change, field) => {
  const tree = { entry: "app/a.ts", options: {}, links: {}, executables: [], native: {}, shown: {} };
  expect(parseTree(tree, ["app/a.ts"])).toEqual(tree);
  expect(() => parseTree({ ...tree, ...change }, ["app/a.ts"])).toThrow(field);
});

test("the note gives a small package's size in KiB", async () => {
  await using place = new TestHome();
  const { notes } = await pack(place, { "a.ts": 'new URL("./b.html", import.meta.url);', "b.html": "" });
  expect(notes).toEqual([expect.stringMatching(/^packed as \d files, 1 KiB/)]);
});
