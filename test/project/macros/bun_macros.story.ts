import { expect, test } from "bun:test";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { Machine, processesOf, until } from "../../harness/mod.ts";

const TEST_MS = 60_000;
const MACROS = `import { writeFileSync } from "node:fs";
export const flavour = (): string => (console.log("asked for the flavour"), process.env.FLAVOUR ?? "none");
export const throws = (key: string): string => { throw new Error("no value for " + key); };
export const rejects = async (): Promise<string> => { await 0; throw new Error("the server said no"); };
export const waits = (): Promise<string> => (Bun.spawn(["sleep", "600"]), new Promise(() => {}));
export const loops = (): string => { writeFileSync("looping", ""); for (;;); };
export const exits = (): string => process.exit(7);
`;

/** A machine with a service shop.ts that calls a macro in its line 2. */
async function machineCalling(call: string, more = ""): Promise<Machine> {
  const machine = new Machine();
  machine.write("macros.ts", MACROS);
  machine.write(
    "shop.ts",
    `import * as macros from "./macros.ts" with { type: "macro" };\nexport const get = async (): Promise<string> => macros.${call};\n${more}`,
  );
  await machine.cell(["up"]);
  return machine;
}

/** The processes of the machine, without an agent. */
async function expectNothingLeft(machine: Machine): Promise<void> {
  await machine.cell(["down"]);
  await until(() => processesOf(machine.home).length === 0, "the processes of the build to end");
}

test.concurrent("a macro that never settles ends the deploy, and the processes that it has started", async () => {
  await using machine = await machineCalling("waits()");
  const { exit, stderr } = await machine.cell(["deploy", "shop.ts"]);
  expect(stderr).toMatch(/the macro at shop.ts:2 has not finished within 10 s/);
  expect(exit).toBe(4);
  await expectNothingLeft(machine);
}, TEST_MS);

test.concurrent.each(["waits()", "loops()"])(
  "the macro %s ends cell test, and all that it has started",
  async (call) => {
    await using machine = await machineCalling(call);
    machine.write("shop.test.ts", 'import "./shop.ts";');
    const { exit, stderr } = await machine.cell(["test", "shop.test.ts"]);
    expect(stderr).toMatch(/the macro at shop.ts:2 has not finished within 10 s/);
    expect(exit).toBe(4);
    await expectNothingLeft(machine);
  },
  TEST_MS,
);

test.concurrent.each(["SIGINT", "SIGKILL"] as const)(
  "an endless loop ends with a deploy that gets %s",
  async (signal) => {
    await using machine = await machineCalling("loops()");
    const deploy = machine.start(["deploy", "shop.ts"], { env: { TMPDIR: machine.folder } });
    await deploy.until(() => existsSync(join(machine.folder, "looping")), "the macro to run");
    deploy.signal(signal);
    await deploy.exited();
    await expectNothingLeft(machine);
    expect(readdirSync(machine.folder).filter((name) => name.startsWith("cell-"))).toEqual([]);
  },
  TEST_MS,
);

test.concurrent("deploy, run and test pass on what macros throw, each at its call", async () => {
  await using machine = await machineCalling(
    'throws("tea")',
    "export const other = async (): Promise<string> => macros.rejects();",
  );
  machine.write("shop.test.ts", 'import "./shop.ts";');
  machine.write("direct.test.ts", await Bun.file(join(machine.folder, "shop.ts")).text());
  const tests = machine.start(["test", "shop.test.ts"]);
  await tests.until(() => tests.stderr.includes("the macro throws threw: no value for tea"), "the message");
  tests.signal("SIGINT");
  await tests.exited();
  for (const command of [["deploy", "shop.ts"], ["run", "shop.ts"], ["test", "direct.test.ts"]]) {
    const { exit, stderr } = await machine.cell(command);
    expect(stderr).toMatch(/\.ts:2:\d+: the macro throws threw: no value for tea/);
    expect(stderr).toMatch(/\.ts:3:\d+: the macro rejects threw: the server said no/);
    expect(exit).toBe(1);
  }
  machine.write("macros.ts", `${MACROS}throw new Error("no licence");`);
  expect((await machine.cell(["deploy", "shop.ts"])).stderr).toContain("the macro throws cannot be loaded: no licence");
}, TEST_MS);

test.concurrent("a macro that ends its process is named", async () => {
  await using machine = await machineCalling("exits()");
  const { exit, stderr } = await machine.cell(["deploy", "shop.ts"]);
  expect(stderr).toMatch(/the macro at shop.ts:2 has ended the build with exit code 7/);
  expect(exit).toBe(1);
}, TEST_MS);

test.concurrent("deploy and swap warn of each call, in any spelling and in imported files", async () => {
  await using machine = await machineCalling("flavour() + a + b", 'import { a } from "./a.ts";');
  machine.write("shop.ts", `${await Bun.file(join(machine.folder, "shop.ts")).text()}\nimport { b } from "./b.js";`);
  machine.write(
    "a.ts",
    `import { flavour as f } from './macros.ts' assert {'type':'m\\u0061cro',};\n\nexport const a = f();`,
  );
  machine.write(
    "b.js",
    '\uFEFFimport { flavour } from "./macros.ts" with /* ! */ {\r\n type: "macro" };\r\nexport const b = flavour();',
  );
  for (const [command, flavour] of [[["deploy"], "x"], [["swap", "shop"], "y"]] as const) {
    const { exit, stdout, stderr } = await machine.cell([...command, "shop.ts", "--json"], {
      env: { FLAVOUR: flavour },
    });
    expect(exit, stderr).toBe(0);
    expect(stderr.match(/[\w.]+:\d(?=: a macro has run here.*clock, environment)/g)).toEqual([
      "a.ts:3",
      "b.js:3",
      "shop.ts:2",
    ]);
    expect(stderr).toContain("asked for the flavour");
    expect(JSON.parse(stdout)).toBeObject();
    expect((await machine.cell(["call", "shop", "get"])).stdout).toContain(flavour.repeat(3));
  }
}, TEST_MS);

test.concurrent("a service that is packed as files takes its macros along", async () => {
  await using machine = await machineCalling("flavour()", "export const place = (): string => import.meta.dir;");
  const { stderr } = await machine.cell(["deploy", "shop.ts", "--env", "FLAVOUR=mint"]);
  expect(stderr).toMatch(/shop.ts:2: .*the macro runs again at every start/);
  expect((await machine.cell(["call", "shop", "get"])).stdout).toContain("mint");
}, TEST_MS);

test.concurrent("a service that is imported as a macro gets the hint at @expand", async () => {
  await using machine = await machineCalling("flavour()");
  machine.write(
    "shop.ts",
    'import { stamped } from "cell:audit" with { type: "macro" };\nexport const get = (): string => stamped();',
  );
  for (const command of ["deploy", "run", "check"]) {
    const { exit, stdout, stderr } = await machine.cell([command, "shop.ts"]);
    expect(stdout + stderr).toMatch(/shop.ts:1:25: cell:audit is a service[^]*@expand audit.MACRO/);
    expect(exit).toBe(1);
  }
}, TEST_MS);
