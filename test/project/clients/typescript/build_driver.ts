import { readFileSync } from "node:fs";
import { join } from "node:path";
import { className, methodNames } from "../../../../lib/codegen/typescript/typescript_names.ts";
import { bundledForNode } from "../../../../lib/codegen/node_bundle/mod.ts";
import { CLIENTS, type Driver } from "../suite/driver_interface.ts";
import type { Manifest } from "./program.ts";

/** Beyond --strict: what careful projects turn on, and what lets Node run a file by dropping its types. */
const TSC_FLAGS = [
  ...["--strict", "--noUnusedLocals", "--noUnusedParameters", "--exactOptionalPropertyTypes"],
  ...["--noUncheckedIndexedAccess", "--noPropertyAccessFromIndexSignature", "--erasableSyntaxOnly", "--declaration"],
  ...["--target", "es2022", "--module", "nodenext", "--rewriteRelativeImportExtensions", "--skipDefaultLibCheck"],
];

const OWN_CASES = readFileSync(join(import.meta.dir, "own_cases.ts"), "utf8");

/** TypeScript: compiled by tsc to CommonJS for Node, and as it is for Bun. Node's declarations are not installed. */
export const driver: Driver = {
  language: "typescript",
  tools: ["node"],
  ownCases: [...OWN_CASES.matchAll(/^ {2}async "([^"]+)"\(\)/gm)].map(([, name]) => name!),
  async build({ root, folder, models, generate, write, run }) {
    const clients = await Promise.all(CLIENTS.map((client) => generate(client, `${client}.ts`)));
    const ownCases = write("own_cases.ts", OWN_CASES);
    write("package.json", "{}");
    const tool = (name: string): string => join(root, "node_modules/.bin", name);
    await run([tool("tsc"), ...TSC_FLAGS, "--outDir", "compiled", ...clients, ownCases]);
    const manifest: Manifest = Object.fromEntries(CLIENTS.map((client) => {
      const { schema } = models[client];
      return [client, { schema, className: className(schema), methods: [...methodNames(schema, () => {})] }];
    }));
    const program = [
      write("program.cjs", bundledForNode("test/project/clients/typescript/program.ts")),
      write("manifest.json", JSON.stringify(manifest, withoutConstraints)),
    ];
    const notFound = 'import { SuiteClient } from "./suite.ts"; ' +
      'await new SuiteClient({ home: "nowhere" }).add(1, 2).catch((error) => console.log(error.code));';
    return {
      programs: [
        { label: "Node", command: ["node", ...program, join(folder, "compiled/*.js")] },
        { label: "Bun", command: [process.execPath, ...program, join(folder, "*.ts")] },
      ],
      checks: {
        async "Deno runs a client"() {
          const printed = await run([tool("deno"), "run", "--allow-all", "--no-config", write("deno.mts", notFound)]);
          if (printed !== "NOT_FOUND\n") throw new Error(`expected NOT_FOUND, found ${printed}`);
        },
      },
    };
  },
};

/** The program's own reader and writer pass on values that break a constraint: only the client is tested. */
function withoutConstraints(this: { kind?: unknown }, key: string, value: unknown): unknown {
  return typeof this.kind === "string" && /^(checks|pattern|m(in|ax)(imum|Length|Items))$/.test(key)
    ? undefined
    : value;
}
