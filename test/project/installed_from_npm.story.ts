/**
 * The npm package, installed from a tarball.
 *
 * @network npm downloads the package's dependencies.
 */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { version } from "../../package.json" with { type: "json" };
import { Machine } from "../harness/mod.ts";
import { runToEnd } from "../harness/run_to_end.ts";

const ROOT = join(import.meta.dir, "../..");
/** Most of it is the download of the runtime, on a cold cache. */
const TIMEOUT_MS = 600_000;

async function npm(cwd: string, ...args: string[]): Promise<string> {
  const env = process.env as Record<string, string>;
  const { exit, stdout, stderr } = await runToEnd(["npm", ...args, "--no-audit", "--no-fund"], { cwd, env });
  expect(exit, stderr).toBe(0);
  return stdout;
}

test("a tarball holds nothing of this platform, and gives the command and the module with its types", async () => {
  await using machine = new Machine();
  const [packed] = JSON.parse(await npm(ROOT, "pack", "--json", "--silent", "--pack-destination", machine.folder));
  const paths = (packed.files as { path: string }[]).map(({ path }) => path);
  expect(paths.filter((path) => !/\.(?:[cm]?js|json|d\.c?ts|md)$/.test(path)).sort()).toEqual([
    "LICENSE",
    "bin/cell",
    "dist/npm/program/bytecode.order",
  ]);

  machine.write("package.json", '{ "type": "module" }');
  // Without scripts the first command has to compile the binary, with a runtime that is not in its place.
  await npm(machine.folder, "install", "--ignore-scripts", "--prefer-offline", `./${packed.filename}`);
  const command = [join(machine.folder, "node_modules/.bin/cell")];
  expect((await machine.cell(["--version"], { command })).stdout).toBe(`cell ${version}\n`);
  expect((await machine.cell(["help", "guide", "installing"], { command })).stdout).toStartWith("Installing\n");

  machine.write(
    "hello.ts",
    `import { method } from "cell";
    export const greet = method({}, (name: string) => new Promise<string>((resolve) => {
      new Worker(new URL("./worker.ts", import.meta.url)).onmessage = ({ data }) => resolve(data + name);
    }));`,
  );
  machine.write(
    "worker.ts",
    'import { CellError } from "cell"; postMessage(new CellError("UNKNOWN", "Hello, ").message);',
  );
  for (const args of [["up"], ["deploy", "hello.ts"]]) expect((await machine.cell(args, { command })).exit).toBe(0);
  machine.write(
    "client.ts",
    `import { connect } from "cell";
    const hello = await connect<typeof import("./hello.js")>("hello");
    console.log((await hello.call("greet", ["World"])).toUpperCase());`,
  );
  const tsc = ["node", join(ROOT, "node_modules/typescript/lib/tsc.js")];
  const compiled = await machine.cell(["--strict", "--module", "nodenext", "--outDir", "out", "client.ts"], {
    command: tsc,
  });
  expect(compiled).toMatchObject({ exit: 0, stdout: "" });
  expect((await machine.cell(["out/client.js"], { command: ["node"] })).stdout).toBe("HELLO, WORLD\n");
}, TIMEOUT_MS);
