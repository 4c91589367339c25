/** Collects the files that main.ts needs, so that they compile without this repository. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";

const ROOT = join(import.meta.dir, "..");
const MACRO_IMPORT = /^import \{ (\w+) \} from "(.+)" with \{ type: "macro" \};$/gm;
/** The compiler's nine megabytes import no other file, so the search for files need not parse them. */
const TYPESCRIPT = /node_modules\/typescript\/lib\/typescript\.js$/;

/** Returns `Program.sources`, sorted by path. */
export async function programSources(): Promise<Record<string, string>> {
  const modules = await modulePaths();
  const sources: Record<string, string> = {};
  for (const path of [...new Set(["tsconfig.json", ...modules, ...modules.flatMap(manifestsAbove)])].sort()) {
    sources[path] = await withMacroValues(join(ROOT, path));
  }
  return sources;
}

/** Lists the files that the bundler loads when it assumes no platform, and drops no unused import. */
async function modulePaths(): Promise<string[]> {
  const paths: string[] = [];
  const setup = (build: Bun.PluginBuilder): void => {
    build.onLoad({ filter: /^/, namespace: "file" }, ({ path }) => {
      // node_modules may be a link to another folder.
      paths.push(relative(ROOT, path).replace(/^.*?node_modules\//, "node_modules/"));
      if (TYPESCRIPT.test(path)) return { loader: "js", contents: "module.exports = {};" };
      const text = readFileSync(path, "utf8");
      const contents = text.replace(MACRO_IMPORT, "");
      return contents === text ? undefined : { loader: "ts", contents };
    });
  };
  await Bun.build({
    entrypoints: [join(ROOT, "main.ts")],
    target: "bun",
    ignoreDCEAnnotations: true,
    plugins: [{ name: "list", setup }],
  });
  return paths;
}

function manifestsAbove(path: string): string[] {
  if (path === ".") return [];
  const manifest = join(dirname(path), "package.json");
  return [...existsSync(join(ROOT, manifest)) ? [manifest] : [], ...manifestsAbove(dirname(path))];
}

/** Reads a file, and replaces each call of a macro by its value. The lines keep their numbers. */
async function withMacroValues(path: string): Promise<string> {
  let text = readFileSync(path, "utf8");
  for (const [line, name, specifier] of text.matchAll(MACRO_IMPORT)) {
    const parts = text.replace(line, "").split(new RegExp(`\\b${name}\\(\\)`));
    if (parts.some((part) => part.includes(`${name}(`))) throw new Error(`${path}: a macro takes no arguments`);
    const macros = await import(join(dirname(path), specifier!));
    text = parts.join(`(${JSON.stringify(await macros[name!]())})`);
  }
  return text;
}
