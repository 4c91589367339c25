import type { OnLoadResult } from "bun";
import { CellError, fullName } from "../../base/mod.ts";
import type { Schema, ServiceEvents } from "../../schema/mod.ts";
import { chooseDirectory } from "../discovery/mod.ts";
import { assertCalledName } from "../federation/mod.ts";
import { ownService } from "../process/mod.ts";
import {
  findPinnedSchema,
  type KnownMethods,
  liveSchema,
  openService,
  remoteFunctions,
  untypedFunction,
} from "../client/mod.ts";
import { openNamespace } from "./open_namespace.ts";
import { type PackageImports, scanPackageImports } from "./scan_package_imports.ts";
import { ownScope } from "../../host/home/mod.ts";

/** Configures the virtual modules "cell" and "cell:NAME". */
export interface ModulesOptions {
  /** The SDK's module namespace: what user code gets for `import ... from "cell"`. */
  sdk: object;
  /**
   * The file that is run, whose project is searched for recorded schemas. Absent for a package, which brings its own.
   */
  source?: string;
  /**
   * The schemas that need not be fetched, by service: that of the file itself, which is not serving yet, and those
   * saved with the code.
   */
  schemas?: ReadonlyMap<string, Schema>;
  /**
   * The names that the code imports from each service. They are enough to create its functions while it is not running.
   */
  importedNames?: { readonly [service: string]: readonly string[] };
  /** The folder of the package that is run. Its code is searched for the imports that `importedNames` lacks. */
  packageFolder?: string;
  /**
   * The names that the package must export. Some may come from an `export *` of a service that is not running, and so
   * cannot list its methods.
   */
  exportedNames?: readonly string[];
  /** Maps each service name that installed code imports to that service's name on this node. */
  aliases?: { readonly [imported: string]: string } | undefined;
  /** The types that the source gives the events that it publishes. */
  publishes?: ServiceEvents["publishes"] | undefined;
}

let current: ModulesOptions | undefined;
let packageImports: PackageImports | undefined;

/**
 * Makes "cell" and "cell:NAME" importable for every module that is loaded from now on, wherever on the disk it lies. A
 * later call replaces the options of an earlier one for the services that have not been imported yet.
 */
export function installModules(options: ModulesOptions): void {
  const isInstalled = current !== undefined;
  current = options;
  if (isInstalled) return;
  // Programs that user code starts must not inherit the binary's built-in runtime flags.
  process.execArgv.length = 0;
  Bun.plugin({
    name: "cell",
    setup(build) {
      build.module("cell", () => ({ exports: { ...options.sdk }, loader: "object" }));
      build.onLoad({ filter: /.*/, namespace: "cell" }, ({ path }) => loadService(path));
    },
  });
}

/** Returns the options of the last `installModules` call. */
export function installedModules(): ModulesOptions | undefined {
  return current;
}

/** The name on this node of the service that the code calls `name`. */
export function aliasOf(name: string): string {
  const aliases = current?.aliases ?? {};
  return Object.hasOwn(aliases, name) ? aliases[name]! : name;
}

/** Builds the module "cell:SERVICE", synchronously if possible, because `require` does not accept a promise. */
function loadService(service: string): OnLoadResult | Promise<OnLoadResult> {
  assertCalledName(service);
  const { source, schemas, importedNames, packageFolder } = current!;
  const schema = schemas?.get(service) ?? (source === undefined ? undefined : findPinnedSchema(source, service));
  if (schema !== undefined) return moduleOf(service, { schema });
  if (packageFolder !== undefined) packageImports ??= scanPackageImports(packageFolder);
  const names = [...new Set([...importedNames?.[service] ?? [], ...packageImports?.names.get(service) ?? []])]
    .filter((name) => name !== "*");
  if (packageImports?.required.has(service)) return moduleOf(service, { names });
  return askService(service, names).then((known) => moduleOf(service, known));
}

function moduleOf(service: string, known: KnownMethods): OnLoadResult {
  const callerService = ownService();
  const remote = openService(aliasOf(service), {
    ...(callerService === undefined ? {} : { callerService }),
    ...("schema" in known ? { schema: known.schema } : {}),
  });
  if ("names" in known) openNamespace(`cell:${service}`, (method) => untypedFunction(remote, method));
  return { exports: remoteFunctions(remote, known), loader: "object" };
}

/**
 * Returns the methods of an imported service that has no saved schema: those of its running instance, or else the
 * imported `names`. An idle service is started only if `names` is empty. If no methods are found, a deployed package
 * still starts, but a file under `cell run` fails with NOT_FOUND.
 */
async function askService(service: string, names: readonly string[]): Promise<KnownMethods> {
  const alias = aliasOf(service);
  const schema = await liveSchema(alias, "leave") ??
    (names.length === 0 ? await liveSchema(alias, "start") : undefined);
  if (schema !== undefined) return { schema };
  if (names.length > 0) return { names };
  if (packageImports === undefined) throw await unknown(fullName(alias, ownScope()));
  // Assume that a re-exported service has all of the package's exported names. Extra ones do no harm, because a
  // module's own exports hide those of an `export *`.
  return { names: packageImports.reexported.has(service) ? current!.exportedNames ?? [] : [] };
}

/** The error for a service of which nothing is known, with near names of those that run. */
async function unknown(service: string): Promise<CellError> {
  const directory = chooseDirectory(service, "auto");
  const why = await directory.find(service).then(([endpoint]) => endpoint?.dial("auto")).then(
    (link) => {
      link?.destroy();
      return `the process that serves ${service} does not answer.`;
    },
    (error: unknown) => (error as Error).message,
  );
  directory.close?.();
  return new CellError(
    "NOT_FOUND",
    `importing "cell:${service}": ${why} Start it first, or record its types with cell check while it runs.`,
  );
}
