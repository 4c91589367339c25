import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { CellError, onNode, onOption, tolerating, UsageError } from "../../lib/base/mod.ts";
import { ownStage, serviceNameOf } from "../../lib/host/home/mod.ts";
import {
  configFile,
  configIn,
  configOf,
  readServiceConfig,
  type ServiceConfig,
  serviceSource,
  sourceEntry,
} from "../../lib/package/mod.ts";
import type { DependencyOptions, DeployReleases, InstallOutcome } from "../../lib/registry/mod.ts";
import type { Schema } from "../../lib/schema/mod.ts";
import type { DeployPreview } from "../../lib/service/agent_api/mod.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";

type Options = Omit<DependencyOptions, "warn" | "deploy"> & {
  readonly json?: true | undefined;
  /** Only prints what would be installed. */
  readonly dryRun?: true | undefined;
  /** Writes `cell.lock` and the types, and leaves the installation to a later call. */
  readonly isDeferred?: boolean | undefined;
  /** Whether the user has to agree before a release loosens a protection. */
  readonly asks?: boolean;
  /** An array that receives the agent's previews. */
  readonly previews?: DeployPreview[];
};

/**
 * Installs the dependencies from the `cell.toml` beside a file, prints what was installed, and returns their schemas.
 */
export function dependenciesOfFile(
  path: string,
  name: string | undefined,
  options: Options,
): Promise<ReadonlyMap<string, Schema>> {
  const file = resolve(path);
  const config = configOf(file);
  return provideAndTell(
    {
      file,
      folder: dirname(file),
      config,
      name: name ?? config.name ?? tolerating(CellError, () => serviceNameOf(file)),
    },
    options,
  );
}

/**
 * Like `dependenciesOfFile`, but needs only the types, so no agent has to run. An invalid `cell.toml` only causes a
 * warning.
 */
export async function dependenciesToCheck(file: string, name?: string): Promise<ReadonlyMap<string, Schema>> {
  try {
    configOf(file);
  } catch (error) {
    if (!(error instanceof CellError)) throw error;
    warn([`no dependencies are installed: ${error.message}`]);
    return new Map();
  }
  return await dependenciesOfFile(file, name, { install: "if-up" });
}

/**
 * Installs the registry dependencies of the file or folder that `cell deploy` builds. A dry run writes only their
 * types, which its build needs.
 */
export async function dependenciesOfSource(
  path: string,
  name: string | undefined,
  options: Omit<Options, "install">,
): Promise<void> {
  const source = serviceSource(path, name);
  if (source.kind !== "typescript") {
    if (source.config.dependencies === undefined) return;
    throw new CellError(
      "INVALID_ARGUMENT",
      `reading ${
        configFile(source.folder)
      }: only a TypeScript entry has dependencies. Install them with cell registry install NAME`,
    );
  }
  await provideAndTell(source, {
    ...options,
    install: "yes",
    ...options.dryRun && { writes: "types" },
  });
}

/**
 * Installs the working folder's dependencies exactly as `cell.lock` lists them. If the folder no longer has
 * dependencies, it empties `cell.lock`, tells the user, and returns undefined. Throws UsageError if there is nothing to
 * do.
 */
export async function installOfFolder(
  options: Omit<Options, "install">,
): Promise<readonly InstallOutcome[] | undefined> {
  if (configIn(process.cwd()).dependencies === undefined) {
    const { LOCK_FILE, writeLock } = await import("../../lib/registry/mod.ts");
    // Read cell.toml directly before emptying the lock file, because `configIn` also reports no dependencies if other
    // users can write cell.toml.
    const hasNone = existsSync(configFile(".")) && readServiceConfig(".").dependencies === undefined;
    if (hasNone && existsSync(LOCK_FILE)) {
      if (!options.dryRun) writeLock(process.cwd(), []);
      say(`cell.toml has no dependencies, so ${LOCK_FILE} ${options.dryRun ? "would be" : "is"} emptied`);
      return undefined;
    }
    throw new UsageError("which service? No cell.toml with dependencies is here. Name one: cell registry install NAME");
  }
  const writes = options.dryRun ? "nothing" : "all";
  const { installed } = await provide(sourceEntry(".", undefined), {
    ...options,
    install: "yes",
    isPinned: true,
    writes,
  });
  return installed;
}

interface Source {
  readonly file: string;
  readonly folder: string;
  readonly name: string | undefined;
  readonly config: ServiceConfig;
}

async function provideAndTell(source: Source, options: Options): Promise<ReadonlyMap<string, Schema>> {
  if (source.config.dependencies === undefined) return new Map();
  const { schemas, installed } = await provide(source, options);
  const { installReport } = await import("./install_report.ts");
  for (const line of installReport(installed.filter(({ action }) => action !== "unchanged"), options.node)) say(line);
  if (installed.some(({ action }) => action === "superseded")) {
    say(
      `to go back to the releases of cell.lock, run this in ${source.folder}: cell registry install${
        onOption(options.node)
      }`,
    );
  }
  return schemas;
}

/**
 * Installs a source's dependencies. The registry's code loads lazily, since only a source with dependencies needs it.
 */
async function provide({ config: { dependencies = {} }, ...source }: Source, options: Options) {
  const { authorTitle, provideDependencies } = await import("../../lib/registry/mod.ts");
  const { assertKeepsProduction, assertShared } = await import("../../lib/deploy/stage/mod.ts");
  const { installer } = await import("./installer.ts");
  const { node: on, json, dryRun, isDeferred, asks, previews } = options;
  const stage = ownStage();
  if (stage && options.install === "yes") assertShared(source.name, Object.keys(dependencies), stage);
  const install = installer({ on, json, asks, ...dryRun && { dryRun } }, previews);
  const deploy: DeployReleases = async (agent, requests) => {
    if (stage) assertKeepsProduction(requests, await agent.origins(), stage.name);
    if (isDeferred && !dryRun) return undefined;
    for (const { name, origin: { service, release, authority } } of dryRun ? requests : []) {
      const alias = name === service ? "" : ` as ${name}`;
      say(`the dependency ${service} ${release} of ${authorTitle(authority)} would be installed${alias}${onNode(on)}`);
    }
    return await install(agent, requests);
  };
  return await provideDependencies({ ...source, dependencies }, { ...options, deploy, warn: (line) => warn([line]) });
}
