import { type AgentClient, connectToAgent } from "../../service/agent_client/mod.ts";
import { CellError, toCellError } from "../../base/mod.ts";
import { ownerOf } from "../../host/home/mod.ts";
import { type DependencyConfig, isOffered, packageSchema } from "../../package/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { findPinnedSchema } from "../../service/mod.ts";
import {
  type LockedRelease,
  type PublishedRelease,
  type ReleaseCatalog,
  type ReleaseDependency,
  releasesByService,
  resolveReleases,
} from "../core/mod.ts";
import { mirrorText } from "../mirror/mod.ts";
import { ownAuthor, registrySettings, storedHistory } from "../authors/mod.ts";
import { hasAgent } from "../peers/mod.ts";
import { withoutProxyMethods } from "../../service/proxy_protocol/mod.ts";
import { withoutDependencies } from "./omit_dependencies.ts";
import type { NamedRoot } from "./install_plan.ts";
import {
  type Installation,
  type InstallOutcome,
  installReleases,
  type InstallTerms,
  stepsFor,
} from "./install_releases.ts";
import { LOCK_FILE, lockText, readLock, writeLock } from "./lock_file.ts";
import { RegistryFetcher } from "./registry_fetcher.ts";

/** A source file with dependencies. */
export interface DependentProject {
  /** The absolute path of the source file. */
  readonly file: string;
  /** The folder of its `cell.toml`. */
  readonly folder: string;
  /** The service's name; undefined for a script. */
  readonly name: string | undefined;
  readonly dependencies: Readonly<Record<string, DependencyConfig>>;
  /** Whether the folder has more dependencies than these, in which case its lock file is not written. @default false */
  readonly isPartial?: boolean;
}

/** The options of `provideDependencies`. */
export interface DependencyOptions extends Omit<InstallTerms, "deploy"> {
  /** The function that deploys the releases. Required unless `install` is "no". */
  readonly deploy?: InstallTerms["deploy"];
  /** Whether to install the dependencies. "if-up" installs them only if an agent runs. */
  readonly install: "yes" | "if-up" | "no";
  /** The files of the project to write. A dry run that builds needs the types. @default "all" */
  readonly writes?: "all" | "types" | "nothing" | undefined;
  /** Chooses the newest releases, whatever the lock file and the recorded types say. @default false */
  readonly isUpdate?: boolean | undefined;
  /** Installs the locked releases even where the node has later ones that accept their callers. @default false */
  readonly isPinned?: boolean | undefined;
  /**
   * Skips this author's own services that have no release yet, so that a dependency cycle can be published one service
   * at a time. @default false
   */
  readonly isPublishing?: boolean | undefined;
}

/** The dependencies of a project, as they were chosen. */
export interface ProvidedDependencies {
  /** The dependencies' schemas, by the name that the code imports. */
  readonly schemas: ReadonlyMap<string, Schema>;
  /** The outcomes of the installation. Empty if the node already had exactly the locked releases. */
  readonly installed: readonly InstallOutcome[];
}

interface Choice {
  readonly roots: readonly NamedRoot[];
  readonly releases: readonly PublishedRelease[];
  readonly notes: readonly string[];
}

/**
 * Resolves, fetches and installs a project's dependencies, and writes `cell.lock` and their types. If all locked
 * releases are present, it contacts no other machine. Throws like `resolveReleases` and `installReleases`, leaving the
 * lock file unchanged. An update also throws if it cannot write the files.
 */
export async function provideDependencies(
  listing: DependentProject,
  options: DependencyOptions,
): Promise<ProvidedDependencies> {
  const { install, deploy, node, isUpdate, isPublishing, warn } = options;
  const project = withoutItself(listing);
  if (Object.keys(project.dependencies).length === 0) return { schemas: new Map(), installed: [] };
  const isInstalling = install === "yes" || (install === "if-up" && hasAgent());
  await using agent = isInstalling ? await connectAgent(project, node) : undefined;
  const isProvided = await providerOf(agent, node !== undefined);
  const locked = isUpdate ? [] : readLock(project.folder);
  const pinned = new Set(options.isPinned ? locked.map((line) => line.package) : []);
  const target = agent && { agent, isProvided, pinned, project: project.name };
  const settled = await settledChoice(project, locked, target);
  let choice: Choice | undefined = settled;
  const fetcher = new RegistryFetcher(warn);
  if (choice === undefined) {
    for (const { authority, mirrors } of Object.values(project.dependencies)) {
      fetcher.name(authority, mirrors.map((mirror) => mirrorText(mirror, project.folder)));
    }
    const isUnpublished = isPublishing ? await unpublishedOf(project, fetcher) : undefined;
    choice = await choose(project, isUpdate ? undefined : locked, fetcher, isUnpublished);
    if (target === undefined) await fetcher.packages(choice.releases);
  }
  const installed = target === undefined || deploy === undefined || settled?.isExact
    ? []
    : await installReleases({ ...target, ...choice }, fetcher, { ...options, deploy });
  choice.notes.forEach((line) => warn(line));
  return { schemas: await record(project, choice, options), installed };
}

/**
 * Removes the service itself from its dependencies, since one author's services may share a `cell.toml`. Throws
 * INVALID_ARGUMENT if the dependency of that name is another author's.
 */
function withoutItself(project: DependentProject): DependentProject {
  const { name, folder, dependencies } = project;
  if (name === undefined || !Object.hasOwn(dependencies, name)) return project;
  const { [name]: namesake, ...others } = dependencies;
  if (namesake!.authority === ownAuthor()?.authority) return { ...project, dependencies: others, isPartial: true };
  throw new CellError(
    "INVALID_ARGUMENT",
    `${folder}/cell.toml: the dependency ${name} has the name of this service. Give it another: ` +
      `their-${name} = { authority = "...", service = "${namesake!.service}" }`,
  );
}

/**
 * Returns the releases in `cell.lock` if that file is complete and nothing needs installing. `isExact` is false if the
 * node has later releases in place of some locked ones.
 */
async function settledChoice(
  project: DependentProject,
  locked: readonly LockedRelease[],
  target: Omit<Installation, "roots" | "releases"> | undefined,
): Promise<Choice & { readonly isExact: boolean } | undefined> {
  if (locked.length === 0 || !locked.every((line) => isOffered(line.package))) return undefined;
  // Ignore the error: the later attempt with all sources reports it, unless a newer history fixes it.
  const choice = await choose(project, locked, STORED).catch((error: unknown) => {
    if (!(error instanceof CellError)) throw error;
  });
  if (choice === undefined || lockText(choice.releases) !== lockText(locked)) return undefined;
  const steps = target === undefined ? [] : await stepsFor({ ...target, ...choice });
  if (steps.some(({ request }) => request !== undefined)) return undefined;
  return { ...choice, isExact: steps.every(({ successor }) => successor === undefined) };
}

const STORED: ReleaseCatalog = {
  history(authority) {
    const history = storedHistory(authority);
    return history ? Promise.resolve(history) : Promise.reject(new CellError("NOT_FOUND", "no stored history"));
  },
  schema: (release) => packageSchema(release.package),
};

type Named = Pick<DependencyConfig, "authority" | "service">;

async function unpublishedOf({ dependencies }: DependentProject, fetcher: RegistryFetcher) {
  const own = ownAuthor()?.authority;
  if (own === undefined || Object.values(dependencies).every(({ authority }) => authority !== own)) return undefined;
  const published = releasesByService(await fetcher.history(own, []));
  return ({ authority, service }: Named): boolean => authority === own && !published.has(service);
}

/**
 * Resolves a project's dependencies, to the newest releases if `locked` is undefined. A dependency cycle is cut at the
 * project's own service.
 */
async function choose(
  { file, name: ownName, dependencies }: DependentProject,
  locked: readonly LockedRelease[] | undefined,
  catalog: ReleaseCatalog,
  isLeftOut: (dependency: Named) => boolean = () => false,
): Promise<Choice> {
  const listed = Object.entries(dependencies).filter(([, dependency]) => !isLeftOut(dependency));
  const linesOf = ({ authority, service }: Named) =>
    locked?.filter((line) => line.authority === authority && line.service === service);
  let wants = listed.map(([name, dependency]) => {
    // If cell.lock has exactly one release of the dependency, ignore the schema in `.cell/types`. After a git merge,
    // the lock file may be newer than that schema.
    const schema = locked === undefined || linesOf(dependency)!.length === 1 ? undefined : findPinnedSchema(file, name);
    return { authority: dependency.authority, service: dependency.service, mirrors: [], schema };
  });
  const isCut = (one: ReleaseDependency) => one.name === ownName || isLeftOut(one);
  const options = { nowMs: Date.now(), locked: locked ?? [], minAgeMs: registrySettings().minAgeMs };
  const resolve = () => resolveReleases(wants, withoutDependencies(catalog, isCut), options);
  const first = await resolve();
  // If cell.lock has several releases of a dependency, the schema in `.cell/types` chooses among them. A schema that
  // fits none of them dates from another lock file, and is ignored.
  const isPassedOver = first.roots.map((root) => {
    const lines = linesOf(root) ?? [];
    return lines.length > 1 && !lines.some((line) => line.package === root.package);
  });
  wants = wants.map((want, at) => isPassedOver[at] ? { ...want, schema: undefined } : want);
  const { roots, releases, notes } = isPassedOver.includes(true) ? await resolve() : first;
  return { roots: listed.map(([name], at) => ({ name, release: roots[at]! })), releases, notes };
}

/**
 * Returns a test for the author's own services that run from source files during development, and so need no
 * installing.
 */
async function providerOf(agent: AgentClient | undefined, isRemote: boolean): Promise<Installation["isProvided"]> {
  const own = ownAuthor()?.authority;
  const present = own === undefined ? [] : await agent?.origins() ?? [];
  const isFromFiles = (service: string): boolean =>
    present.some(({ name, origin }) => name === service && origin === null) ||
    (!isRemote && ownerOf({ service, number: undefined }) !== undefined);
  return (name, authority) => authority === own && isFromFiles(name);
}

/**
 * Writes `cell.lock` and the dependencies' types, and returns their schemas. An unwritable folder is an error only with
 * `isUpdate`.
 */
async function record(
  { file, folder, isPartial }: DependentProject,
  { roots, releases }: Choice,
  { isUpdate, writes = "all", warn }: Pick<DependencyOptions, "isUpdate" | "writes" | "warn">,
): Promise<Map<string, Schema>> {
  const schemas = new Map<string, Schema>();
  for (const { name, release } of roots) schemas.set(name, withoutProxyMethods(await packageSchema(release.package)));
  if (writes === "nothing") return schemas;
  const stale = [...schemas].filter(([name, schema]) =>
    !Bun.deepEquals(findPinnedSchema(file, name), { ...schema, name })
  );
  if (writes === "types" && stale.length > 0) {
    warn(
      `this dry run writes the types of ${stale.map(([name]) => name).join(", ")} to .cell/types: the build needs them`,
    );
  }
  try {
    if (!isPartial && writes === "all") writeLock(folder, releases);
    if (stale.length > 0) (await import("../../project/mod.ts")).recordServices(file, stale);
  } catch (error) {
    const message = `writing ${LOCK_FILE} and the types of the dependencies: ${toCellError(error).message}`;
    if (!isUpdate) warn(message);
    else throw new CellError("FAILED_PRECONDITION", `${message}. The node has the new releases`, { cause: error });
  }
  return schemas;
}

function connectAgent({ dependencies }: DependentProject, node: string | undefined): Promise<AgentClient> {
  return connectToAgent({ node }).catch((error: unknown) => {
    const { code, message, data } = toCellError(error);
    const names = Object.keys(dependencies).join(", ");
    throw new CellError(code, `installing ${names}: ${message}`, { data, cause: error });
  });
}
