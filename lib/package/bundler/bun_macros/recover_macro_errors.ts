import { existsSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { BunPlugin } from "bun";
import type { MacroFile } from "./find_macro_calls.ts";
import { type BundlerError, type BundlerRun, isMacroFailure, runBundler } from "../run_bundler.ts";

const IDENTIFIER = /[\p{ID_Start}_$][\p{ID_Continue}$]*/gu;

/**
 * Adds the messages that macros threw to the bundler's errors. The bundler drops them, so each affected file is bundled
 * again with a wrapper around its macros. `onFile` is called before each such file.
 */
export async function withThrownMessages(
  errors: readonly BundlerError[],
  files: ReadonlyMap<string, MacroFile>,
  run: BundlerRun,
  folder: string,
  onFile: () => void,
): Promise<BundlerError[]> {
  const told: BundlerError[] = [];
  for (const [path = "", ofFile] of Map.groupBy(errors, ({ position }) => position?.file)) {
    const file = files.get(path);
    const failures = ofFile.filter(({ message }) => isMacroFailure(message));
    if (file === undefined || failures.length === 0) {
      told.push(...ofFile);
      continue;
    }
    onFile();
    const thrown = await thrownIn(path, file, run, mkdtempSync(join(folder, "file-")));
    told.push(...ofFile.map((error) => {
      // Messages are matched to failures by position, so use them only if the second bundler run threw as often as the
      // first. The counts can differ if a macro fails only sometimes.
      const message = thrown.length === failures.length ? thrown[failures.indexOf(error)] : undefined;
      return message === undefined ? error : { ...error, message };
    }));
  }
  return told;
}

/** A message for each call in the file that throws, in the order of the calls. */
async function thrownIn(
  path: string,
  { text, imports }: MacroFile,
  run: BundlerRun,
  folder: string,
): Promise<string[]> {
  const log = join(folder, "thrown.jsonl");
  // With a namespace import, any identifier in the file may be a macro's name.
  const names = [...new Set(["default", ...text.match(IDENTIFIER) ?? []])];
  let contents = text;
  for (const { start, end, module } of imports.toReversed()) {
    if (module === undefined) continue;
    const wrapper = join(folder, `${start}.mjs`);
    writeFileSync(wrapper, wrapperText(module, names, log));
    contents = `${contents.slice(0, start)}${JSON.stringify(wrapper)} with { type: "macro" }${contents.slice(end)}`;
  }
  const wrapping: BunPlugin = {
    name: "cell: wrapped macros",
    setup: (build) => void build.onLoad({ filter: new RegExp(`^${RegExp.escape(path)}$`) }, () => ({ contents })),
  };
  await runBundler({ ...run, config: { entrypoints: [path] }, external: ["*"] }, wrapping);
  return existsSync(log) ? readFileSync(log, "utf8").trimEnd().split("\n").map((line) => JSON.parse(line)) : [];
}

function wrapperText(module: string, names: readonly string[], log: string): string {
  return `import { appendFileSync } from "node:fs";
const wrap = (name) => async (...args) => {
  let what = "cannot be loaded:";
  try {
    const exports = await import(${JSON.stringify(module)});
    if (typeof exports[name] !== "function") throw "its module exports no such function";
    what = "threw:";
    return await exports[name](...args);
  } catch (error) {
    const text = typeof error === "string" ? error : error?.message ?? Bun.inspect(error);
    appendFileSync(${JSON.stringify(log)}, JSON.stringify(\`the macro \${name} \${what} \${text}\`) + "\\n");
    return null;
  }
};
${names.map((name, index) => `const m${index} = wrap("${name}"); export { m${index} as "${name}" };`).join("\n")}
`;
}
