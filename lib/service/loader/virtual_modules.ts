import type { OnLoadResult } from "bun";
import { CellError } from "../../base/mod.ts";
import type { Schema, ServiceEvents } from "../../schema/mod.ts";
import { chooseDirectory } from "../discovery/mod.ts";
import { assertCalledName } from "../federation/mod.ts";
import { ownService } from "../process/mod.ts";
import { findPinnedSchema, type KnownMethods, liveSchema, openService, remoteFunctions } from "../client/mod.ts";

/** What "cell" and "cell:NAME" mean to the modules that are loaded from now on. */
export interface ModulesOptions {
  /** The SDK's module namespace: what user code gets for `import ... from "cell"`. */
  sdk: object;
  /**
   * The file that is run: the recorded schemas of its project are looked for. Without it they are not: a package has
   * brought its own.
   */
  source?: string;
  /** Schemas that need not be asked for, by service: that of the file itself, which does not serve yet, and recorded ones. */
  schemas?: ReadonlyMap<string, Schema>;
  /** By service, the names that the file and what it imports use: enough to make functions of while it does not run. */
  importedNames?: { readonly [service: string]: readonly string[] };
  /** The names on this node of the services that installed code calls by other names. */
  aliases?: { readonly [imported: string]: string } | undefined;
  /** The types that the source gives the events that it publishes. */
  publishes?: ServiceEvents["publishes"] | undefined;
}

let current: ModulesOptions | undefined;

/**
 * Makes "cell" and "cell:NAME" importable for every module that is loaded from now on, wherever on the disk it lies. A
 * later call replaces the options of an earlier one for the services that have not been imported yet.
 */
export function installModules(options: ModulesOptions): void {
  const isInstalled = current !== undefined;
  current = options;
  if (isInstalled) return;
  // What the binary was built with is not for programs that user code starts.
  process.execArgv.length = 0;
  Bun.plugin({
    name: "cell",
    setup(build) {
      build.module("cell", () => ({ exports: { ...options.sdk }, loader: "object" }));
      build.onLoad({ filter: /.*/, namespace: "cell" }, ({ path }) => loadService(path));
    },
  });
}

/** What `installModules` was given last. */
export function installedModules(): ModulesOptions | undefined {
  return current;
}

/** The name on this node of the service that the code calls `name`. */
export function aliasOf(name: string): string {
  const aliases = current?.aliases ?? {};
  return Object.hasOwn(aliases, name) ? aliases[name]! : name;
}

async function loadService(service: string): Promise<OnLoadResult> {
  assertCalledName(service);
  const known = await knownMethodsOf(service, current!);
  const callerService = ownService();
  const remote = openService(aliasOf(service), {
    ...(callerService === undefined ? {} : { callerService }),
    ...("schema" in known ? { schema: known.schema } : {}),
  });
  return { exports: remoteFunctions(remote, known), loader: "object" };
}

/**
 * What is known of a service, the best first: what the importer was compiled against, then what runs, then names. One that
 * is deployed and idle is started only when nothing else is known: its importers need not start it by being started.
 */
async function knownMethodsOf(service: string, options: ModulesOptions): Promise<KnownMethods> {
  const { source } = options;
  const recorded = source === undefined ? undefined : findPinnedSchema(source, service);
  const schema = options.schemas?.get(service) ?? recorded ?? await liveSchema(aliasOf(service), "leave");
  if (schema !== undefined) return { schema };
  const names = options.importedNames?.[service]?.filter((name) => name !== "*") ?? [];
  if (names.length > 0) return { names };
  const started = await liveSchema(aliasOf(service), "start");
  if (started !== undefined) return { schema: started };
  throw await unknown(aliasOf(service));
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
