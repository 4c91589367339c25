/** Runs while Cell is built, never in a built Cell: it is imported `with { type: "macro" }`. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Returns the name and text of each file in `page/`, with TypeScript transpiled to JavaScript. */
export function pageFiles(): [name: string, text: string][] {
  const folder = join(import.meta.dir, "page");
  const transpiler = new Bun.Transpiler({ loader: "ts", target: "browser" });
  return readdirSync(folder).filter((name) => /(?<!\.test|\.story)\.(ts|css|html)$/.test(name)).sort().map((name) => {
    const text = readFileSync(join(folder, name), "utf8");
    return [name, name.endsWith(".ts") ? transpiler.transformSync(text) : text];
  });
}
