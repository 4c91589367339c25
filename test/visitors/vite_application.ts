/** A Vite application in which every file differs between versions. */
import { join } from "node:path";
import { run } from "../harness/install_tool.ts";
import type { ClusterNode } from "../harness/mod.ts";

/** The folder into which `install_tools.ts` installs Vite. */
export const VITE_FOLDER: string = join(import.meta.dir, "../../node_modules/.cache/cell-vite");

/** The page loads the chunk "cart" by itself. `checkout()` loads another, and returns the versions of all three. */
function sourcesOf(version: number): Record<string, string> {
  const chunk = (name: string): Record<string, string> => ({
    [`${name}.js`]: `import "./${name}.css";\nexport const version = ${version};`,
    [`${name}.css`]: `.${name} { order: ${version} }`,
  });
  return {
    "index.html": '<!doctype html><link rel="icon" href="data:,"><script type="module" src="/main.js"></script>',
    "main.js": `const cart = import("./cart.js");
window.version = ${version};
window.checkout = async () => [${version}, (await cart).version, (await import("./checkout.js")).version];`,
    ...chunk("cart"),
    ...chunk("checkout"),
    [`public/only-${version}.html`]: "a page",
    "public/assets/app-settings.js": `// ${version}`,
  };
}

/** Builds the versions 0 to `last` as the services `VERSION/web`. Some have a manifest, and some the strict sandbox. */
export async function buildVersions(node: ClusterNode, last: number): Promise<void> {
  for (let version = 0; version <= last; version++) {
    for (const [name, text] of Object.entries(sourcesOf(version))) node.write(`${version}/source/${name}`, text);
    node.write(`${version}/web/cell.toml`, `[cell.http]\nstatic = "dist"\n${version % 3 ? "" : "[cell.capsid]\n"}`);
  }
  const script = `import { build } from "vite";
for (let version = 0; version <= ${last}; version++) {
  const root = ${JSON.stringify(node.folder)} + "/" + version + "/source";
  await build({ root, logLevel: "error", build: { outDir: "../web/dist", manifest: version % 2 === 1 } });
}`;
  await run(["node", "--input-type=module", "--eval", script], VITE_FOLDER);
}
