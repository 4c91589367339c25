/** This file runs only at build time, because it is imported as a Bun macro (`with { type: "macro" }`). */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { assert } from "../../base/mod.ts";
import { bundledForNode } from "../node_bundle/mod.ts";

const PLACEHOLDER = "declare function runtimeCode(): string;\n";

/** The text that ends every client: `runtime/cell_client.ts`, with the bundle of the npm module's client in it. */
export function runtimeText(): string {
  const source = readFileSync(join(import.meta.dir, "runtime/cell_client.ts"), "utf8");
  assert(source.endsWith(PLACEHOLDER), "the runtime's file ends with the declaration of its code");
  // The bundle is not minified, because Node prints the whole source line of an uncaught error.
  const code = `${bundledForNode("sdk/portable/client_runtime.ts")}//# sourceURL=cell-runtime.js\n`;
  const literal = code.replace(/[\\`]|\$\{/g, "\\$&");
  return `${source.slice(0, -PLACEHOLDER.length)}function runtimeCode(): string {\n  return \`${literal}\`;\n}\n`;
}
