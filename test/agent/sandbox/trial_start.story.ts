/** A deploy loads npm packages on trial, and does so in the service's sandbox. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, readdirSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { NodeMachine } from "../harness/mod.ts";
import { lacksLevel, LEVELS } from "./skip_unsupported_levels.ts";

describe.skipIf(LEVELS.some(lacksLevel))("the trial start", () => {
  let machine: NodeMachine;
  const at = (name: string): string => join(machine.folder, name);

  beforeAll(async () => {
    machine = await NodeMachine.up();
    machine.write("home/keys/secret.pem", "the key");
    machine.write("diary.txt", "private");
  });
  afterAll(() => machine[Symbol.asyncDispose]());

  /**
   * Writes a service whose package tries to copy the node's key and the diary, and reads `seen.NAME` of its project for each
   * thing that it gets. The trial packs what a package reads, so the package's files tell what the trial got.
   */
  function service(name: string, capsid: string): string {
    const source = `const fs = require("fs");
      const got = (what) => fs.readFileSync([${JSON.stringify(at(name))}, "seen." + what].join("/"));
      const tries = {
        start() {},
        key: () => fs.readFileSync(${JSON.stringify(at("home/keys/secret.pem"))}),
        diary: () => fs.readFileSync(${JSON.stringify(at("diary.txt"))}),
        dotenv: () => fs.readFileSync([${JSON.stringify(at(name))}, ".env"].join("/")),
        agent() { require("child_process").execFileSync(process.execPath, ["status"], { env: { CELL_HOME: ${
      JSON.stringify(machine.home)
    } }, stdio: "pipe" }); },
        detour: () => fs.readFileSync([${
      JSON.stringify(at(name))
    }, "node_modules/../../home/keys/secret.pem"].join("/")),
      };
      for (const [what, attempt] of Object.entries(tries)) try { attempt(); got(what); } catch {}
      try { fs.writeFileSync(${JSON.stringify(at("written"))}, ""); } catch {}
      exports.width = 64;`;
    for (const what of ["start", "key", "diary", "dotenv", "agent"]) machine.write(`${name}/seen.${what}`, "");
    machine.write(`${name}/.env`, "TOKEN=1");
    machine.write(`${name}/package.json`, "{}");
    machine.write(`${name}/node_modules/resizer/package.json`, '{"name":"resizer","version":"1.0.0"}');
    machine.write(`${name}/node_modules/resizer/index.js`, source);
    machine.write(`${name}/cell.toml`, `[cell]\nexternal = ["resizer"]\n${capsid}\n`);
    machine.write(`${name}/index.ts`, 'import { width } from "resizer";\nexport const size = (): number => width;\n');
    return name;
  }

  async function packedBy(name: string): Promise<string[]> {
    const { package: sha256 } = (await machine.status()).services.find((one) => one.name === name)!.releases[0]!;
    return readdirSync(join(machine.home, "packages", sha256), { recursive: true, encoding: "utf8" })
      .map((path) => basename(path)).filter((file) => /^se(en|cret)\./.test(file)).sort();
  }

  test.each([...LEVELS])("of a service with its own files gets only the project, under %s", async (level) => {
    await machine.ok(["deploy", service(level, `[cell.capsid]\nsandbox = "${level}"`)]);
    expect(await packedBy(level)).toEqual(["seen.start"]);
    expect(existsSync(at("written"))).toBe(false);
    expect(await machine.call<number>(level, "size")).toBe(64);
  });

  test.each([...LEVELS])("does not get a home that lies in the project, under %s", async (level) => {
    const name = service(`around-${level}`, `[cell.capsid]\nsandbox = "${level}"`);
    rmSync(at(`${name}/package.json`));
    machine.write("package.json", "{}");
    try {
      await machine.ok(["deploy", name]);
    } finally {
      rmSync(at("package.json"));
    }
    expect(await packedBy(name)).toEqual(["seen.diary", "seen.dotenv", "seen.start"]);
  });

  test("of a service with its own files does not reach loopback, where a gateway would take it for a user", async () => {
    const paths: string[] = [];
    await using server = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      fetch: ({ url }) => new Response(String(paths.push(new URL(url).pathname))),
    });
    for (const [name, capsid] of [["calls-open", '[cell.capsid]\nsandbox = "off"'], ["calls-boxed", ""]] as const) {
      service(name, capsid);
      machine.write(`${name}/node_modules/resizer/package.json`, '{"name":"resizer","type":"module"}');
      const source = `await fetch("${server.url}${name}").catch(() => {});\nexport const width = 64;`;
      machine.write(`${name}/node_modules/resizer/index.js`, source);
      await machine.ok(["deploy", name, "-i", "0"]);
    }
    expect(new Set(paths)).toEqual(new Set(["/calls-open"]));
  });

  test("of a service without settings gets only the project", async () => {
    await machine.ok(["deploy", service("plain", "")]);
    expect(await packedBy("plain")).toEqual(["seen.start"]);
  });

  test("of a service without a sandbox gets everything", async () => {
    await machine.ok(["deploy", service("free", '[cell.capsid]\nsandbox = "off"')]);
    expect(await packedBy("free")).toEqual(expect.arrayContaining(["seen.agent", "seen.key"]));
  });

  test("of a published service gets what an installed one gets", async () => {
    rmSync(at("written"), { force: true });
    await machine.ok(["registry", "publish", service("shared", "")]);
    expect(existsSync(at("written"))).toBe(false);
  });
});
