import { readFileSync } from "node:fs";
import type { BunPlugin } from "bun";
import { rereadableFile } from "../../host/sys/mod.ts";
import { withLooseMetadata } from "./decorator_metadata.ts";

/** Matches the user's TypeScript and JSX files. Installed packages are already compiled. */
const OWN_SOURCE = /^(?!.*\/node_modules\/).*\.(?:[cm]?ts|[jt]sx)$/;
const OWN_JSX = /^(?!.*\/node_modules\/).*\.[jt]sx$/;
/**
 * Matches source code that may contain a class. The tsconfig options for decorators and class fields affect only such
 * files.
 */
const CLASS = /\bclass\b/;

/**
 * Compiles the user's modules by a tsconfig.json, as the bundler of a deploy does. Inside of an executable the runtime takes
 * only `paths` from that file. `changesClasses` says whether the options matter to files without JSX.
 */
export function compilePlugin(tsconfigText: string, changesClasses: boolean): BunPlugin {
  return {
    name: "cell: compiler options",
    setup(build) {
      build.onLoad({ filter: changesClasses ? OWN_SOURCE : OWN_JSX }, ({ path }) => {
        const contents = readFileSync(path, "utf8");
        if (!path.endsWith("x") && !CLASS.test(contents)) return { contents, loader: "ts" };
        return compiled(path, tsconfigText).then((contents) => ({ contents, loader: "js" }));
      });
    },
  };
}

/**
 * Returns a bundler plugin that lets decorator metadata name imports that are only types (see `withLooseMetadata`). It
 * adds the changed files to `rewritten`, since a bundle's stack traces would have wrong lines for them.
 */
export function looseMetadataPlugin(tsconfigText: string, rewritten: Set<string>, refusesMacros: boolean): BunPlugin {
  return {
    name: "cell: decorator metadata",
    setup(build) {
      const transpiler = new Bun.Transpiler({
        target: "bun",
        tsconfig: tsconfigText,
        trimUnusedImports: true,
        ...(refusesMacros && { macro: false as never }),
      });
      build.onLoad({ filter: OWN_SOURCE }, async ({ path }) => {
        const source = readFileSync(path, "utf8");
        if (!CLASS.test(source)) return undefined;
        // Ignore syntax errors here. The bundler reports them with their location.
        const code = await transpiler.transform(source, path.endsWith("x") ? "tsx" : "ts").catch(() => "");
        const contents = withLooseMetadata(code);
        if (contents === code) return undefined;
        rewritten.add(path);
        return { contents, loader: "js" };
      });
    },
  };
}

/** The option that makes the bundler choose the same JSX runtime as Bun does when it runs the source. */
export function bundlerMode(): { readonly development: boolean } {
  // Cell's own build would replace `process.env.NODE_ENV` with a constant.
  return { development: Bun.env["NODE_ENV"] !== "production" };
}

/** Compiles one module, with a source map for stack traces. Throws the bundler's errors. */
async function compiled(path: string, tsconfigText: string): Promise<string> {
  using tsconfig = rereadableFile("tsconfig.json", tsconfigText);
  const { outputs } = await Bun.build({
    entrypoints: [path],
    target: "bun",
    external: ["*"],
    tsconfig: tsconfig.path,
    sourcemap: "inline",
    env: "disable",
    ...bundlerMode(),
    define: { "process.env.NODE_ENV": "process.env.NODE_ENV", "import.meta.main": String(path === Bun.main) },
  });
  return withLooseMetadata(await outputs[0]!.text());
}
