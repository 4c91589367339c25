import { afterAll, expect, test } from "bun:test";
import { readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { Machine, until } from "../harness/mod.ts";

const machine = new Machine();
afterAll(() => machine[Symbol.asyncDispose]());
await machine.cell(["up"]);

/** Writes a project into the folder `name`; returns the path of NAME.ts. */
function project(name: string, files: Record<string, string>, on = machine): string {
  for (const [path, text] of Object.entries(files)) on.write(`${name}/${path}`, text);
  return join(on.folder, name, `${name}.ts`);
}

async function ok(args: string[], on = machine): Promise<{ stdout: string; stderr: string }> {
  const finished = await on.cell(args);
  expect(finished.exit, finished.stderr).toBe(0);
  return finished;
}

async function answer(service: string, on = machine): Promise<unknown> {
  return JSON.parse((await ok(["call", service, "check"], on)).stdout);
}

/** The method `check` gives `expected` under `cell run`, and deployed when the project is gone. */
async function expectSameDeployed(name: string, files: Record<string, string>, expected: unknown): Promise<void> {
  const file = project(name, files);
  const running = machine.start(["run", file], { cwd: join(file, "..") });
  await running.serving();
  expect(await answer(name)).toEqual(expected);
  await running.kill();
  expect((await ok(["deploy", file])).stderr).not.toContain("warning");
  renameSync(join(file, ".."), join(machine.folder, `${name}-gone`));
  expect(await answer(name)).toEqual(expected);
}

test.concurrent("workers have their imports, short names, cell and other services", async () => {
  await ok(["deploy", project("doubler", { "doubler.ts": "export const twice = (n: number) => 2 * n;" })]);
  await expectSameDeployed("threads", {
    "tsconfig.json": '{ "compilerOptions": { "paths": { "@lib/*": ["./lib/*"] } } }',
    "lib/four.ts": "export const four = 4;",
    "work/web.ts":
      `import { twice } from "cell:doubler"; import { four } from "@lib/four"; postMessage(await twice(four));`,
    "work/node.cjs":
      `require("node:worker_threads").parentPort.postMessage(new (require("cell").CellError)("ABORTED", "").code);`,
    "threads.ts": `import { Worker as Thread } from "node:worker_threads";
      const web = (worker: Worker) => new Promise((resolve) => {
        worker.onmessage = ({ data }) => resolve(data);
        worker.onerror = ({ message }) => resolve(message);
      });
      export async function check(): Promise<unknown[]> {
        const thread = new Thread(new URL("./work/node.cjs", import.meta.url));
        return await Promise.all([
          new Promise((resolve) => thread.on("message", resolve).on("error", (error) => resolve(String(error)))),
          web(new Worker(new URL("./work/web.ts", import.meta.url))),
          web(new Worker("./work/web.ts")),
        ]);
      }`,
  }, ["ABORTED", 8, 8]);
});

const DECORATED = {
  "tsconfig.json": JSON.stringify({
    compilerOptions: { experimentalDecorators: true, emitDecoratorMetadata: true, jsx: "react", jsxFactory: "h" },
  }),
  "view.tsx": "const h = (tag: string) => `<${tag}>`;\nexport const view: string = <b />;",
  "cat.ts": `export const seen: string[] = [];
    Object.assign(Reflect, { metadata: (_: string, type: { name: string }) => () => void seen.push(type.name) });
    const Column = (_: object, key: string) => void seen.push(key);
    export class Cat {
      @Column name: string = "Tom";

      place = () => /cat\\.ts:\\d+/.exec(new Error().stack!)![0];
    }`,
};
const USES_DECORATED = `import { Cat, seen } from "./cat"; import { view } from "./view";
  export const check = (): string[] => [...seen, view, new Cat().place()];`;

test.concurrent.each([["bundled", ""], ["unbundled", "String(import.meta.url);"]])(
  "decorators, their metadata and JSX follow the tsconfig.json, and stacks keep their lines (%s)",
  (name, more) =>
    expectSameDeployed(name, { ...DECORATED, [`${name}.ts`]: USES_DECORATED + more }, [
      "String",
      "name",
      "<b>",
      "cat.ts:7",
    ]),
);

test.concurrent("decorator metadata may name interfaces that are imported like classes", () =>
  expectSameDeployed("nest", {
    "tsconfig.json": DECORATED["tsconfig.json"],
    "parts.ts": "export interface Options {} export class Store {} export class StoreKind {} export const one = 1;",
    "nest.ts": `import { one, Options, Store as Own, StoreKind } from "./parts";
      const seen: string[] = [];
      Object.assign(Reflect, { metadata: (_: string, types: Function[]) => () => void seen.push(...types.map(({ name }) => name)) });
      const Injectable = (_: object) => {};
      @Injectable class Shop { constructor(_a: Own, _b: Options, _c: StoreKind) {} }
      export const check = (): string[] => [...seen, String(one)];`,
  }, ["Store", "Object", "StoreKind", "1"]));

test.concurrent("packages find their files, also those that only a trial start shows", () =>
  expectSameDeployed("readers", {
    "package.json": "{}",
    "node_modules/fonts/index.js": `module.exports = () => require("fs").readFileSync(__dirname + "/a.afm", "utf8");`,
    "node_modules/fonts/a.afm": "font",
    "node_modules/sly/index.js":
      `module.exports = require("fs").readFileSync(module.path + "/../words/a.txt", "utf8");`,
    "node_modules/words/a.txt": "word",
    "locales/de.json": '{ "hello": "Hallo" }',
    "readers.ts": `import font from "fonts"; import word from "sly";
      const hello = async (language: string) => (await import(\`./locales/\${language}.json\`)).default.hello;
      export const check = async (): Promise<string[]> => [font(), word, await hello("de")];`,
  }, ["font", "word", "Hallo"]));

test.concurrent("a forked file runs", () =>
  expectSameDeployed("forker", {
    "child.js": "process.send(process.argv[2], () => process.disconnect());",
    "forker.ts": `import { fork } from "node:child_process";
      export const check = () => new Promise<string>((done) => fork(__dirname + "/child.js", ["hi"]).on("message", done));`,
  }, "hi"));

test.concurrent("a require whose failure is handled is a warning", async () => {
  const { stderr } = await ok([
    "deploy",
    project("careful", {
      "node_modules/fast/index.js": 'require("./a.node");',
      "node_modules/fast/a.node": "no library",
      "careful.ts": 'try { require("fast"); } catch {} export const check = () => 1;',
    }),
  ]);
  expect(stderr).toContain("fast fails when it is loaded");
});

test.concurrent.each([
  ["an addon that does not load", { "index.js": 'require("./a.node");', "a.node": "no library" }, "it does not load"],
  ["a missing dependency", { "index.js": 'require("not-installed");' }, "it does not load"],
  [
    "a file that is not packed",
    { "index.js": 'require("fs").statSync(__dirname + "/../../.hidden");', "../../.hidden": "" },
    "it loads here, but not from the package",
  ],
  [
    "a file that it changes",
    { "index.js": 'require("fs").appendFileSync(__dirname + "/log", "x");', "log": "" },
    process.getuid!() === 0 ? "loading the npm packages changes" : "it loads here, but not from the package",
  ],
])("a package with %s fails the deploy by its name", async (what, files, message) => {
  const name = what.replaceAll(" ", "-");
  const installed = Object.entries(files).map(([path, text]) => [`node_modules/culprit/${path}`, text]);
  const source = 'import "culprit"; export const check = () => 1;';
  // In a sandbox, the last two fail where they are installed too, so only the start of the service reports them.
  machine.write(`${name}/cell.toml`, '[cell.capsid]\nsandbox = "off"\n');
  const { exit, stderr } = await machine.cell([
    "deploy",
    project(name, { ...Object.fromEntries(installed), [`${name}.ts`]: source }),
  ]);
  expect([exit, stderr]).toEqual([1, expect.stringContaining(`packing culprit: ${message}`)]);
  expect((await ok(["status"])).stdout).not.toContain(name);
});

test.concurrent("an optional import and a .env are warnings", async () => {
  const file = project("optional", {
    ".env": "COLOUR=red\n",
    "load.js":
      'const attempt = (load) => load().catch(() => "absent");\nexport const kind = () => attempt(() => import("validator"));',
    "optional.ts": 'import { kind } from "./load.js"; export const check = async (): Promise<string> => kind();',
  });
  const { stderr } = await ok(["deploy", file]);
  expect(stderr).toContain("load.js:2: validator is not installed");
  expect(stderr).toContain("--env-file optional/.env");
  expect(await answer("optional")).toBe("absent");
});

test.concurrent("a file without methods is run, and deployed, as the server that it is", async () => {
  // Every level of the sandbox lets a service make a socket in its own folder.
  const socket = join(machine.home, "data/front/front.sock");
  const localSocket = join(machine.folder, "front.sock");
  const file = project("front", {
    "front.ts":
      `export default { unix: process.env.SOCKET, fetch: () => new Response(process.env.CELL_INSTANCE ?? "desk") };`,
  });
  const page = (path: string) =>
    fetch("http://localhost/", { unix: path }).then((answer) => answer.text(), () => undefined);
  const running = machine.start(["run", file], { env: { SOCKET: localSocket } });
  expect(await until(() => page(localSocket), "the program to answer")).toBe("desk");
  await running.kill();
  await ok(["deploy", file, "--env", `SOCKET=${socket}`]);
  expect(await page(socket)).toBe("front@1");
});

test.concurrent("the files of cell.toml are in the working directory, after a rollback and after a restore", async () => {
  await using own = new Machine();
  await ok(["up"], own);
  const source = 'export const check = (): Promise<string> => Bun.file("templates/a.txt").text();';
  const files = { "cell.toml": '[cell]\nfiles = ["templates/**"]\n', "templates/a.txt": "first", "mail.ts": source };
  await ok(["deploy", project("mail", files, own)], own);
  expect(await answer("mail", own)).toBe("first");

  const broken = project("mail", { "templates/a.txt": "second", "mail.ts": `${source}\nthrow new Error("no");` }, own);
  expect((await own.cell(["deploy", broken])).exit).toBe(1);
  await until(() => readFileSync(join(own.home, "data/mail/templates/a.txt"), "utf8") === "first", "the old file");

  await using other = new Machine();
  const backup = join(own.folder, "backup");
  expect((await ok(["backup", backup], own)).stderr).not.toContain("warning");
  await ok(["restore", backup], other);
  await ok(["up"], other);
  expect(await answer("mail", other)).toBe("first");
});
