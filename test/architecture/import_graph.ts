/** The source files of the product and their imports, read as text. All paths are relative to the root of the project. */
import { readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";

/** The root of the project. */
export const ROOT: string = resolve(import.meta.dir, "../..");

/** One `import`, `export … from` or `import()`. An import of types counts, too. */
export interface Import {
  readonly from: string;
  readonly specifier: string;
  /** Undefined when it is not a file of the project. */
  readonly target: string | undefined;
  /** True for `import()`. */
  readonly isLazy: boolean;
}

/** The text of a file. */
export function read(path: string): string {
  return readFileSync(join(ROOT, path), "utf8");
}

/** The product's files, without tests and their helpers. */
export const SOURCES: readonly string[] = ["main.ts", "cmd/**/*.ts", "sdk/**/*.ts", "lib/**/*.ts"]
  .flatMap((pattern) => [...new Bun.Glob(pattern).scanSync(ROOT)])
  .filter((path) => !/\.(test|story)\.ts$/.test(path) && !path.endsWith(".d.ts") && !path.includes("/testing/"))
  .sort();

/** The imports of all these files. */
export const IMPORTS: readonly Import[] = SOURCES.flatMap((from) => {
  const code = read(from).replace(/\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gm, "");
  const found = code.matchAll(/(?:^|[\s;}(\[])(?:from|import)\s*(\()?\s*"([^"\n]+)"/g);
  return [...found].map(([, parenthesis, specifier = ""]) => ({
    from,
    specifier,
    target: specifier.startsWith(".") ? join(dirname(from), specifier) : undefined,
    isLazy: parenthesis !== undefined,
  }));
});
