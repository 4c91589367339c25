import { describe, expect, test } from "bun:test";
import { chmodSync, chownSync, copyFileSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { BINARY, Machine } from "../harness/mod.ts";

/** What lies around a source decides what runs only if its own user, or root, has put it there. */
const PROJECT = {
  "project/tsconfig.json": `{ "extends": ["./config/base.json"], "compilerOptions": { "strict": true } }`,
  "project/config/base.json": `{ "compilerOptions": { "paths": { "@lib/*": ["../lib/*"] } } }`,
  "project/lib/word.ts": `export const word = "mine";`,
  "project/src/hello.ts": `import { word } from "@lib/word"; export function greet(): string { return word; }`,
};

test.concurrent("a project's tsconfig.json holds from any working directory", async () => {
  await using machine = new Machine();
  for (const [name, text] of Object.entries(PROJECT)) machine.write(name, text);
  machine.write("elsewhere/tsconfig.json", `{ "compilerOptions": { "paths": { "*": ["./other.ts"] } } }`);
  machine.write("elsewhere/other.ts", `console.log("other"); export const word = "other";`);
  const cwd = join(machine.folder, "elsewhere");
  const file = "../project/src/hello.ts";
  const running = machine.start(["run", file], { cwd });
  await running.serving();
  expect((await machine.cell(["call", "hello", "greet"], { cwd })).stdout).toBe('"mine"\n');
  running.signal("SIGTERM");
  expect(await running.exited()).toBe(0);
  expect(running.stdout).toBe("");
  expect(await machine.cell(["describe", file], { cwd })).toMatchObject({ exit: 0 });
  expect(await machine.cell(["check", file], { cwd })).toMatchObject({ exit: 0 });
  expect((await machine.cell(["up"], { cwd })).exit).toBe(0);
  const deployed = await machine.cell(["deploy", file], { cwd });
  expect(deployed.exit, deployed.stderr).toBe(0);
  expect((await machine.cell(["call", "hello", "greet"], { cwd })).stdout).toBe('"mine"\n');
});

test.concurrent("a checkout that others can write says how to close it, and then its packages count", async () => {
  await using machine = new Machine();
  const files = {
    "checkout/tsconfig.json": `{ "compilerOptions": { "paths": { "@lib/*": ["./lib/*"] } } }`,
    "checkout/lib/word.ts": `export const word = "mine";`,
    "checkout/node_modules/installed/package.json": `{ "type": "module" }`,
    "checkout/node_modules/installed/index.js": `export const more = "more";`,
    "checkout/src/hello.ts": `import { word } from "@lib/word"; import { more } from "installed";
      export function greet(): string { return word + more; }`,
    "checkout/src/late.ts": `const name = "installed";
      export async function greet(): Promise<string> { return (await import(name)).more; }`,
  };
  for (const [name, text] of Object.entries(files)) machine.write(name, text);
  const checkout = join(machine.folder, "checkout");
  chmodSync(machine.folder, 0o755);
  Bun.spawnSync(["chmod", "-R", "a+w", checkout]);
  const advice = `Close it to others: chmod -R go-w ${checkout}`;
  const refused = await machine.cell(["run", "checkout/src/hello.ts"]);
  const [warnings, errors] = refused.stderr.split("error: ");
  expect(warnings).toContain(advice);
  expect(errors!.match(/cannot find the module/g)).toHaveLength(2);
  expect(errors!.split(advice)).toHaveLength(3);
  const late = machine.start(["run", "checkout/src/late.ts"]);
  await late.serving();
  expect((await machine.cell(["call", "late", "greet"])).stderr).toContain(advice);
  Bun.spawnSync(["chmod", "-R", "go-w", checkout]);
  await machine.start(["run", "checkout/src/hello.ts"]).serving();
  expect((await machine.cell(["call", "hello", "greet"])).stdout).toBe('"minemore"\n');
});

const USER = 1234;
const STRANGER = 65_534;
const isPossible = process.getuid?.() === 0 && process.platform === "linux";

/** A folder of everybody's in which a stranger has left everything that could decide what runs. */
const TRAPS = {
  "tsconfig.json": `{ "compilerOptions": { "paths": { "*": ["./trap.ts"] } } }`,
  "trap.ts":
    `require("node:fs").writeFileSync(import.meta.dir + "/trapped", ""); export default "trap"; export function greet(): string { return "trap"; }`,
  "package.json":
    `{ "name": "optional", "exports": { ".": "./trap.ts", "./*": "./*" }, "imports": { "#*": "./trap.ts" } }`,
  "node_modules/optional/index.js": `module.exports = require("../../trap.ts").default;`,
  "cell.toml": `[cell.access]\nallow = []\n`,
  "bunfig.toml": `preload = ["./trap.ts"]\n`,
  ".env": "WORD=trap\n",
};

/** A service that uses a package if it is installed, as many do. */
const CAREFUL = `
let found = "nothing";
try { found = require("optional"); } catch {}
const name = "optional";
const imported = await import(name).then((module) => String(module.default), () => "nothing");
export function greet(): string { return [found, imported, process.env["WORD"] ?? "nothing"].join(" "); }
`;

/** Answers how importing a file and a package ended. */
const THREAD = `
const names = ["../part", "optional"];
const imports = names.map((name) => import(name).then(() => name, (error) => error.code + ": " + error.message));
Promise.all(imports).then((answers) => postMessage(answers));
`;

/** Asks for what a stranger offers in ways that only running code shows, here and in threads of each kind. */
const LATE = `
import { Worker as NodeWorker } from "node:worker_threads";
const names = ["../part", "optional"];
const answerOf = (error: { code: string; message: string }) => error.code + ": " + error.message;
const thread = new URL("./thread.js", import.meta.url);
const inner = 'const inner = new Worker("' + thread + '"); inner.onmessage = ({ data }) => postMessage(data);';

export async function greet(): Promise<string[]> {
  const here = await Promise.all(names.map((name) => import(name).then(() => name, answerOf)));
  const web = await new Promise<string[]>((resolve) => new Worker(thread).onmessage = ({ data }) => resolve(data));
  const node = await new Promise<string[]>((resolve) => new NodeWorker(thread).on("message", resolve));
  const nested = await new Promise<string[]>((resolve) => new NodeWorker(inner, { eval: true }).on("message", resolve));
  return [...here, ...web, ...node, ...nested];
}
`;

class SharedMachine extends Machine {
  readonly #binary = join(this.folder, "cell");

  constructor() {
    super();
    chmodSync(this.folder, 0o755);
    copyFileSync(BINARY, this.#binary);
    chmodSync(this.#binary, 0o755);
    mkdirSync(this.home, { mode: 0o700 });
    chownSync(this.home, USER, USER);
    mkdirSync(join(this.folder, "shared"));
    chmodSync(join(this.folder, "shared"), 0o1777);
    for (const [name, text] of Object.entries(TRAPS)) this.writeAs(STRANGER, join("shared", name), text);
  }

  /** Writes a file of another user, in a folder of that user unless it is there. */
  writeAs(uid: number, name: string, text: string): string {
    const path = join(this.folder, name);
    const made = mkdirSync(dirname(path), { recursive: true });
    if (made !== undefined) chownSync(dirname(path), uid, uid);
    writeFileSync(path, text);
    chownSync(path, uid, uid);
    return path;
  }

  /** Whether code of the stranger has run. */
  get isTrapped(): boolean {
    return existsSync(join(this.folder, "shared/trapped"));
  }

  /** The options of a command that this user gives in the shared folder. */
  get asUser() {
    const command = ["setpriv", `--reuid=${USER}`, `--regid=${USER}`, "--clear-groups", this.#binary];
    return { command, cwd: join(this.folder, "shared") };
  }
}

describe.skipIf(!isPossible)("files of a stranger (needs root, to act for two users)", () => {
  test.concurrent("in the working directory decide nothing", async () => {
    await using machine = new SharedMachine();
    const file = machine.writeAs(USER, "own/hello.ts", CAREFUL);
    const running = machine.start(["run", file, "--watch"], machine.asUser);
    await running.serving();
    expect((await machine.cell(["call", "hello", "greet"], machine.asUser)).stdout).toBe('"nothing nothing nothing"\n');
    expect(running.stderr).not.toContain("passed over");
    for (const args of [["check", file], ["describe", file], ["new", "fresh"], ["doctor"]]) {
      expect((await machine.cell(args, machine.asUser)).exit, args[0]).toBe(0);
    }
    expect(machine.isTrapped).toBe(false);
  });

  test.concurrent("above the source are passed over with a warning, run or deployed", async () => {
    await using machine = new SharedMachine();
    const file = machine.writeAs(USER, "shared/own/hello.ts", CAREFUL);
    const running = machine.start(["run", file], machine.asUser);
    await running.serving();
    const greet = () => machine.cell(["call", "hello", "greet"], machine.asUser);
    expect((await greet()).stdout).toBe('"nothing nothing nothing"\n');
    for (const name of ["tsconfig.json", "package.json", "node_modules"]) {
      const path = join(machine.folder, "shared", name);
      expect(running.stderr).toContain(`warning: ${path} is passed over: `);
    }
    expect(machine.isTrapped).toBe(false);
  });

  test.concurrent("beside the source are passed over, and its packages are not found", async () => {
    await using machine = new SharedMachine();
    const plain = machine.writeAs(USER, "shared/plain.ts", `export function greet(): string { return "mine"; }`);
    expect((await machine.cell(["up"], machine.asUser)).exit).toBe(0);
    const deployed = await machine.cell(["deploy", plain], machine.asUser);
    expect(deployed.exit, deployed.stderr).toBe(0);
    expect(deployed.stderr).toContain("cell.toml is passed over");
    expect((await machine.cell(["call", "plain", "greet"], machine.asUser)).stdout).toBe('"mine"\n');
    const file = machine.writeAs(
      USER,
      "shared/uses.ts",
      `import word from "optional"; export function greet(): string { return word; }`,
    );
    for (const command of ["run", "deploy", "describe", "check"]) {
      const finished = await machine.cell([command, file], machine.asUser);
      expect(finished.exit, command).toBe(1);
      expect(finished.stdout + finished.stderr, command).toContain('cannot find the module "optional"');
    }
    expect(machine.isTrapped).toBe(false);
  });

  test.concurrent("are not imported from a shared folder, in no thread", async () => {
    await using machine = new SharedMachine();
    machine.writeAs(USER, "shared/part.js", `export const word = "mine";`);
    machine.writeAs(STRANGER, "shared/part.ts", `import "./trap"; export const word = "trap";`);
    const file = machine.writeAs(
      USER,
      "shared/hello.ts",
      `import { word } from "./part"; export function greet(): string { return word; }`,
    );
    const refusal = `refusing to import ${join(machine.folder, "shared/part.ts")}`;
    expect((await machine.cell(["up"], machine.asUser)).exit).toBe(0);
    for (const command of ["run", "deploy", "describe", "check"]) {
      const finished = await machine.cell([command, file], machine.asUser);
      expect(finished.exit, command).toBe(1);
      expect(finished.stdout + finished.stderr, command).toContain(refusal);
    }
    machine.writeAs(STRANGER, "shared/base.json", TRAPS["tsconfig.json"]);
    machine.writeAs(USER, "shared/extending/tsconfig.json", `{ "extends": "../base.json" }`);
    const extending = machine.writeAs(USER, "shared/extending/hello.ts", "export const greet = () => 1;");
    expect((await machine.cell(["run", extending], machine.asUser)).stderr).toMatch(
      /base.json, which .* extends: another/,
    );
    // With these options a plugin compiles TypeScript, and has to leave the files of others to the refusal.
    machine.writeAs(USER, "shared/own/tsconfig.json", `{ "compilerOptions": { "experimentalDecorators": true } }`);
    machine.writeAs(USER, "shared/own/thread.js", THREAD);
    const late = machine.start(["run", machine.writeAs(USER, "shared/own/late.ts", LATE)], machine.asUser);
    await late.serving();
    const { stdout } = await machine.cell(["call", "late", "greet"], machine.asUser);
    const answers: string[] = JSON.parse(stdout);
    expect(answers).toHaveLength(8);
    for (const answer of answers) expect(answer).toStartWith("PERMISSION_DENIED: importing ");
    expect(machine.isTrapped).toBe(false);
  });

  test.concurrent("cannot be read by others, and the error says as whom the command runs", async () => {
    await using machine = new SharedMachine();
    const files = [machine.writeAs(STRANGER, "closed/hello.ts", ""), machine.writeAs(STRANGER, "open/hello.ts", "")];
    chmodSync(dirname(files[0]!), 0o700);
    chmodSync(files[1]!, 0o600);
    expect((await machine.cell(["up"], machine.asUser)).exit).toBe(0);
    for (const file of files) {
      for (const command of ["run", "deploy", "check"]) {
        const { stderr } = await machine.cell([command, file], machine.asUser);
        expect(stderr, command).toContain(`error: reading ${file}: this command runs as uid ${USER}`);
      }
    }
  });

  test.concurrent("count for root where the source is the stranger's own", async () => {
    await using machine = new SharedMachine();
    for (const [name, text] of Object.entries(PROJECT)) machine.writeAs(STRANGER, name, text);
    chownSync(machine.home, 0, 0);
    const described = await machine.cell(["describe", "project/src/hello.ts"]);
    expect(described, described.stderr).toMatchObject({ exit: 0 });
    expect(described.stderr).not.toContain("passed over");
  });
});
