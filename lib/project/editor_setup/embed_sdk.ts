/**
 * This file runs only at build time: it is imported as a Bun macro (`with { type: "macro" }`), and by `scripts/npm.ts`.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { bundledForNode } from "../../codegen/node_bundle/mod.ts";

const root = join(import.meta.dir, "../../..");

/** The names that each module re-exports from the bundle. */
const MODULES = {
  index: [
    "CellError",
    "EventHandler",
    "ResourceRequirements",
    "ShardBy",
    "connect",
    "context",
    "detached",
    "durable",
    "event",
    "keyedDatabase",
    "macro",
    "method",
    "signal",
    "sleep",
    "step",
  ],
  test: ["mock", "mockClock", "mockEvent", "withContext"],
};

/**
 * The files of the module "cell" for Node and Bun, by name. All code is in one CommonJS file, so that `import` and `require`
 * give the same `CellError` and see the same mocks.
 */
export function sdkFiles(): { [name: string]: string } {
  const files: { [name: string]: string } = {
    "core.cjs": bundledForNode("sdk/portable/mod.ts"),
    "index.d.ts": unwrapped("sdk/cell.d.ts"),
    "test.d.ts": unwrapped("sdk/mocks.d.ts").replace('from "cell"', 'from "./index.js"'),
    "preload.js": `import * as sdk from "./index.js";
import * as test from "./test.js";
import core from "./core.cjs";
// Programs that the tests start are what they are.
delete process.env.BUN_BE_BUN;
// Without \`env\` these two pass on the environment that the process was started with.
for (const name of ["spawn", "spawnSync"]) {
  const start = Bun[name];
  const withEnv = (options) => ({ ...options, env: options?.env ?? process.env });
  Bun[name] = (first, options) => Array.isArray(first) ? start(first, withEnv(options)) : start(withEnv(first));
}
core.installTestModules({ "cell": sdk, "cell/test": test });
`,
  };
  for (const [module, names] of Object.entries(MODULES)) {
    const start = module === "test" ? "core.provideContext();\ncore.provideRuns();\n" : "";
    const list = names.join(", ");
    files[`${module}.js`] = `import core from "./core.cjs";\n${start}export const { ${list} } = core;\n`;
    files[`${module}.cjs`] = `const core = require("./core.cjs");\n${start}` +
      names.map((name) => `exports.${name} = core.${name};\n`).join("");
    files[`${module}.d.cts`] = files[`${module}.d.ts`]!.replace('"./index.js"', '"./index.cjs"');
  }
  return files;
}

/** The text of `sdk/mocks.d.ts`. */
export function testDeclarations(): string {
  return readFileSync(join(root, "sdk/mocks.d.ts"), "utf8");
}

/** Converts an ambient module declaration to a package's declaration file. */
function unwrapped(path: string): string {
  const [, body = ""] = /^declare module "[^"]+" \{\n([\s\S]*)^\}/m.exec(readFileSync(join(root, path), "utf8")) ?? [];
  return `${body.replace(/^ {2}/gm, "")}export {};\n`;
}
