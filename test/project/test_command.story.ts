import { expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Machine } from "../harness/mod.ts";

const TSC = [process.execPath, join(import.meta.dir, "../../node_modules/typescript/lib/tsc.js")];
const LEDGER =
  `export function open(name: string, cents: number): { cents: number } { return { cents: cents + name.length }; }
  export async function* history(): AsyncGenerator<number> { yield 7; }`;
const SHOP = `import { CellError, context } from "cell";
  import { open } from "cell:ledger";
  export async function buy(price: number): Promise<string> {
    const { cents } = await open("ada", 1000);
    if (cents < price) throw new CellError("FAILED_PRECONDITION", "too poor");
    return \`\${cents - price} left for \${context().caller.service ?? "a shell"}\`;
  }`;

test.concurrent("cell test runs both kinds of test files with mocks, for a service that nobody knows", async () => {
  await using machine = new Machine();
  machine.write("shop.ts", SHOP);
  machine.write("cell.toml", '[cell.env]\nCURRENCY = "EUR"\n');
  machine.write(".env", "CURRENCY=USD\nOTHER=1\n");
  machine.write(
    "tsconfig.json",
    '{ "compilerOptions": { "experimentalDecorators": true, "emitDecoratorMetadata": true, "outDir": "dist" } }',
  );
  machine.write("dist/a.test.js", 'throw new Error("a stale copy");');
  machine.write("kinds.ts", "export interface Kind {}");
  machine.write(
    "a.test.ts",
    `import { expect, test } from "bun:test";
    import { connect } from "cell";
    import * as ledger from "cell:ledger";
    import { mock, withContext } from "cell/test";
    import { buy } from "./shop.ts";
    import { Kind } from "./kinds.ts";
    test("mocked", async () => {
      const { calls } = mock("ledger", { open: () => ({ cents: 5 }), *history() { yield 1; }, slow: () => new Promise(() => {}) });
      expect(await buy(2)).toBe("3 left for a shell");
      expect(await withContext({ caller: { service: "till" } }, () => buy(1))).toBe("4 left for till");
      await expect(buy(9)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
      expect(calls[0]).toEqual({ method: "open", args: ["ada", 1000] });
      for await (const item of ledger.history()) expect(item).toBe(1);
      const client = await connect("ledger");
      await expect(client.call("slow", [], { timeoutMs: 1 })).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED" });
      await expect(client.call("other")).rejects.toMatchObject({ code: "UNIMPLEMENTED" });
    });
    test("as under cell run", () => {
      expect(Bun.spawnSync([process.execPath, "--version"]).stdout.toString()).toStartWith("cell ");
      const keys: unknown[] = [];
      class Cat { @((_: object, key: string) => void keys.push(key)) name: Kind = ""; }
      expect([keys, process.env.CURRENCY, process.env.OTHER]).toEqual([["name"], "EUR", undefined]);
    });`,
  );
  machine.write(
    "b.test.ts",
    `import assert from "node:assert"; import test from "node:test"; import { buy } from "./shop.ts";
    test("the mock of another file is gone", () => assert.rejects(buy(1), { code: "NOT_FOUND" }));`,
  );
  expect(await machine.cell(["test", "--timeout=1m"])).toMatchObject({
    exit: 0,
    stderr: expect.stringContaining(" 3 pass"),
  });
  machine.write("c.test.ts", 'import test from "node:test"; test("fails", () => { throw new Error("no"); });');
  expect((await machine.cell(["test", "c.test.ts"])).exit).toBe(1);
  expect(await machine.cell(["test", "d.test.ts"])).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining("no such file"),
  });
});

test.concurrent("a recorded schema types and checks a mock, and the project's own tsc knows all modules", async () => {
  await using machine = new Machine();
  await machine.serve("elsewhere/ledger.ts", LEDGER);
  const options = {
    target: "ES2022",
    module: "NodeNext",
    strict: true,
    skipLibCheck: true,
    rootDir: "src",
    outDir: "out",
  };
  const tsconfig = JSON.stringify({ compilerOptions: options, include: ["src"] });
  machine.write("tsconfig.json", tsconfig);
  machine.write("package.json", '{ "type": "module" }');
  machine.write("src/shop.ts", SHOP);
  machine.write("src/ledger.ts", LEDGER);
  machine.write(
    "src/typed.ts",
    `import { connect } from "cell"; import { mock } from "cell/test";
    mock("ledger", { open: async (name, cents) => ({ cents: cents + name.length }), *history() { yield 1; } });
    // @ts-expect-error
    mock("ledger", { open: () => ({ cents: "5" }) });
    const ledger = await connect<typeof import("./ledger.js")>("ledger");
    export const cents: number = (await ledger.call("open", ["ada", 1])).cents;
    for await (const item of ledger.stream("history")) item.toFixed();
    // @ts-expect-error
    await ledger.call("open", ["ada"]);
    // @ts-expect-error
    await ledger.call("history");`,
  );
  expect((await machine.cell(["new", "billing", "--in", "src"])).exit).toBe(0);
  expect(await machine.cell(["check", "src/shop.ts", "src/typed.ts"])).toMatchObject({ exit: 0, stdout: "" });
  expect([
    existsSync(join(machine.folder, "src/tsconfig.json")),
    readFileSync(join(machine.folder, "tsconfig.json"), "utf8"),
  ])
    .toEqual([false, tsconfig]);
  expect(await machine.cell(["--noEmit"], { command: TSC })).toMatchObject({ exit: 0, stdout: "" });

  machine.write(
    "shop.test.ts",
    `import { expect, test } from "bun:test"; import { mock } from "cell/test"; import { buy } from "./src/shop.ts";
    test("checked", async () => {
      expect(() => mock("ledger", { opne() {} })).toThrow("Did you mean open?");
      using _ = mock("ledger", { open: () => ({ cents: "5" }) });
      await expect(buy(1)).rejects.toThrow("result.cents: expected number");
    });
    test("without a mock the service answers", async () => expect(await buy(3)).toBe("1000 left for a shell"));`,
  );
  expect(await machine.cell(["test", "--timeout=1m"])).toMatchObject({
    exit: 0,
    stderr: expect.stringContaining(" 2 pass"),
  });
});

test.concurrent.each([
  { outDir: "dist", declaration: true, composite: true, baseUrl: "." },
  { baseUrl: "lib", paths: { "lib/*": ["*"] }, module: "commonjs", moduleResolution: "node", target: "es5" },
  {
    baseUrl: ".",
    target: "ES3",
    module: "amd",
    outFile: "all.js",
    importsNotUsedAsValues: "remove",
    esModuleInterop: false,
  },
])("cell check takes the options %j, and finds the mistake in the user's file", async (compilerOptions) => {
  await using machine = new Machine();
  machine.write("base.json", JSON.stringify({ compilerOptions }));
  machine.write("tsconfig.json", '{ "extends": "./base.json" }');
  machine.write("lib/hi.ts", 'export const hi = "hi";');
  machine.write("a.ts", 'import { hi } from "lib/hi";\nexport async function f(): Promise<number> { return hi; }');
  const { problems } = JSON.parse((await machine.cell(["check", "a.ts", "--json"])).stdout);
  expect(problems).toEqual([expect.objectContaining({ file: join(machine.folder, "a.ts"), line: 2, code: "TS2322" })]);
});

test.concurrent("a wrong option is a problem of the user's tsconfig.json, and TypeScript 5 is not strict unasked", async () => {
  await using machine = new Machine();
  machine.write("node_modules/typescript/package.json", '{ "version": "5.9.2" }');
  machine.write("tsconfig.json", '{ "compilerOptions": {\n"emitDecoratorMetadata": true } }');
  machine.write("a.ts", "const same = (value) => value;\nexport const f = (): number => same(1);");
  const { problems } = JSON.parse((await machine.cell(["check", "a.ts", "--json"])).stdout);
  expect(problems).toEqual([expect.objectContaining({ file: join(machine.folder, "tsconfig.json"), line: 2 })]);
  machine.write("tsconfig.json", "{}");
  expect((await machine.cell(["check", "a.ts"])).exit).toBe(0);
});
