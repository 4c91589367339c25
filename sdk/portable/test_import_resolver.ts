import { readFileSync } from "node:fs";
import {
  assertCalledName,
  compilePlugin,
  findPinnedSchema,
  openPortably,
  remoteFunctions,
} from "../../lib/service/mod.ts";
import { foreignCodePlugins } from "../../lib/host/file_trust/mod.ts";
import { findSchemasFrom } from "./mock.ts";
import { mockable } from "./portable_connect.ts";

/** Stands between the name of a service and the file that imports it, in the path of a module. */
const IMPORTED_BY = "|";

/**
 * Makes "cell", "cell/test" and "cell:NAME" importable in Bun's test runner; `modules` has the exports of the first two. A
 * service need not run and need not be known: each call goes to its mock, else to the service.
 */
export function installTestModules(modules: { readonly [specifier: string]: object }): void {
  findSchemasFrom(Bun.main);
  for (const plugin of foreignCodePlugins(Bun.main)) Bun.plugin(plugin);
  const tsconfig = process.env["CELL_TEST_TSCONFIG"];
  if (tsconfig !== undefined) Bun.plugin(compilePlugin(tsconfig, true));
  Bun.plugin({
    name: "cell",
    setup(build) {
      for (const [specifier, exports] of Object.entries(modules)) {
        build.module(specifier, () => ({ exports: { ...exports }, loader: "object" }));
      }
      // Each importer gets a module of its own, with the names that it uses.
      build.onResolve({ filter: /^[^|]*$/, namespace: "cell" }, ({ path, importer }) => ({
        path: `${path}${IMPORTED_BY}${encodeURIComponent(importer)}`,
        namespace: "cell",
      }));
      build.onLoad({ filter: /./, namespace: "cell" }, ({ path }) => {
        const [service, importer] = path.split(IMPORTED_BY) as [string, string];
        return { exports: exportsOf(service, decodeURIComponent(importer)), loader: "object" };
      });
    },
  });
}

function exportsOf(service: string, importer: string): Record<string, unknown> {
  assertCalledName(service);
  const schema = findPinnedSchema(importer, service);
  const remote = mockable(service, openPortably(service, schema === undefined ? {} : { schema }));
  return remoteFunctions(remote, schema === undefined ? { names: wordsOf(importer) } : { schema });
}

/** Every word of a file that may be the name of a method. Those that are none are never called. */
function wordsOf(file: string): string[] {
  return [...new Set(readFileSync(file, "utf8").match(/[A-Za-z_$][\w$]*/g))].filter((word) => word !== "then");
}
