import type { InstallRequest, NamedRelease, Origin } from "../../service/agent_api/mod.ts";
import { CellError } from "../../base/mod.ts";
import { compareSchemas, type Schema } from "../../schema/mod.ts";
import type { PublishedRelease, ReleaseDependency } from "../core/mod.ts";
import { type DeployedCaller, type Downgrade, isBrokenBy, isLaterSpecies } from "./deployed_callers.ts";

/** A release that was asked for, and its name on this node. */
export interface NamedRoot {
  readonly name: string;
  readonly release: PublishedRelease;
}

/** The input of `planInstall`. */
export interface PlanInput {
  readonly roots: readonly NamedRoot[];
  /** The requested releases and all their dependencies. */
  readonly releases: readonly PublishedRelease[];
  /** The releases that the node has. */
  readonly present: readonly NamedRelease[];
  /** Whether the user already runs this service from source, so that nothing is installed under its name. */
  isProvided(name: string, authority: string): boolean;
  /** The packages to install even if the node has a later, compatible release. @default none */
  readonly pinned?: ReadonlySet<string> | undefined;
  /** The services from files that a pinned release must not break. */
  readonly callers: readonly DeployedCaller[];
  /** Returns all known releases of an author's service, oldest first. */
  releasesOf(service: Identity): readonly PublishedRelease[];
  /** Whether an installed release is in its author's history, and not withdrawn. */
  isStanding(origin: Origin, sha256: string): boolean;
  /** Returns a package's schema, or undefined if only the remote node has the package. */
  schemaOf(sha256: string): Schema | undefined;
}

/** The plan for one release under one name. */
export interface PlanStep extends NamedRoot {
  /**
   * The request to the agent. Absent if the node already has the release, or a later one that is compatible with its
   * callers.
   */
  readonly request?: InstallRequest;
  /** The number of the later release that the node keeps instead. */
  readonly successor?: number;
  /** Whether this release replaces one whose callers it breaks. */
  readonly breaksCallers?: boolean;
  /** The packages that this release replaces. */
  readonly replaces?: readonly string[];
  /** The later releases that a pinned release would replace if no other service needed them. */
  readonly retained?: readonly RetainedRelease[];
}

/** A later release that stays installed for other services. */
export interface RetainedRelease {
  readonly release: number;
  /** The names of the services that need it. */
  readonly neededBy: readonly string[];
}

type Identity = Pick<Origin, "authority" | "service">;

/** A release that is, or will be, installed under a name. */
interface PresentRelease extends Omit<NamedRelease, "name" | "origin"> {
  readonly origin: Origin;
}

/**
 * Gives each release its name on the node, and decides how it relates to the installed releases. Throws ALREADY_EXISTS
 * if two authors' services need the same name. The agent itself refuses a name that already belongs to another author.
 *
 * - A later release that is compatible with an earlier one's callers replaces it. The earlier one returns only if it is
 *   pinned, and the later one then stays beside it if another service needs it.
 * - Any other release of another species stays beside the new one, since it may have callers.
 * - A withdrawn release is replaced.
 */
export function planInstall(input: PlanInput): PlanStep[] {
  const names = [...namesOf(input)].filter(([name, { authority }]) => !input.isProvided(name, authority));
  // A release that stays may need later releases of its own dependencies, so plan again until no more of them stay.
  const staying: NamedRelease[] = [];
  while (true) {
    const steps = names.flatMap(([name, identity]) =>
      stepsOf(name, input.releases.filter((release) => isSame(release, identity)), input, staying)
    );
    const more = input.present.filter((one) =>
      !staying.includes(one) &&
      !steps.some(({ name, replaces }) => name === one.name && replaces?.includes(one.package))
    );
    if (more.length === 0) return steps;
    staying.push(...more);
  }
}

/** Maps each local name to the author and service that will be installed under it. */
function namesOf(input: PlanInput): Map<string, Identity> {
  const names = new Map<string, Identity>();
  const wanted = [
    ...input.roots.map(({ name, release }) => [name, release] as const),
    ...input.releases.flatMap(({ dependencies }) => dependencies.map((one) => [localName(one, input), one] as const)),
  ];
  for (const [name, identity] of wanted) {
    const other = names.getOrInsert(name, identity);
    if (isSame(other, identity)) continue;
    const [first, second] = [other, identity].map(({ authority, service }) => `${authority}/${service}`);
    throw new CellError(
      "ALREADY_EXISTS",
      `installing: ${first} and ${second} both need the name ${name}. Nothing was installed. Give one another ` +
        `name first: cell registry install ${second} --as NAME`,
    );
  }
  return names;
}

/**
 * Returns a dependency's name on the node: the name that it already has there, or else the name that the code imports.
 */
function localName(dependency: ReleaseDependency, { roots, present }: PlanInput): string {
  const { name: imported } = dependency;
  const names = [
    ...roots.filter(({ release }) => isSame(release, dependency)),
    ...present.filter(({ origin }) => origin !== null && isSame(origin, dependency)),
  ].map(({ name }) => name);
  return names.includes(imported) ? imported : names[0] ?? imported;
}

function stepsOf(
  name: string,
  releases: readonly PublishedRelease[],
  input: PlanInput,
  others: readonly NamedRelease[],
): PlanStep[] {
  const accepts = (server: string, caller: string): boolean => {
    const compiled = input.schemaOf(caller);
    const served = input.schemaOf(server);
    return compiled !== undefined && served !== undefined &&
      compareSchemas(compiled, served).every(({ compatible }) => compatible);
  };
  const movesNames = (server: string, caller: string): boolean =>
    input.schemaOf(server) !== undefined && input.schemaOf(caller) !== undefined && !accepts(server, caller);
  const isStanding = (one: PresentRelease) => input.isStanding(one.origin, one.package);
  let installed: PresentRelease[] = input.present.flatMap(({ origin, ...one }) =>
    one.name === name && origin !== null && isSame(origin, releases[0]!) ? [{ ...one, origin }] : []
  );
  return releases.toSorted((a, b) => a.release - b.release).map((release): PlanStep => {
    const { package: sha256, species } = release;
    const origin = originOf(name, release, input);
    const same = installed.find((one) => one.package === sha256);
    // Ignore the hosts in the comparison, since the agent keeps those that the operator has set.
    if (same !== undefined && Bun.deepEquals({ ...same.origin, hosts: undefined, ports: undefined }, origin)) {
      return { name, release };
    }
    const successors = installed.filter((one) =>
      same === undefined && one.origin.release > release.release && isStanding(one) &&
      (one.species === species ? !movesNames(one.package, sha256) : accepts(one.package, sha256))
    );
    const [later] = successors;
    if (later !== undefined && !input.pinned?.has(sha256)) return { name, release, successor: later.origin.release };
    const retained = successors.filter((one) => one.species !== species)
      .map((one) => ({ release: one.origin.release, neededBy: neededBy(one, { name, release }, others, input) }))
      .filter((one) => one.neededBy.length > 0);
    const replaceable = successors.filter((one) => !retained.some(({ release }) => release === one.origin.release));
    const mustStay = (one: PresentRelease): boolean =>
      releases.some((needed) => needed.package === one.package) ||
      (isStanding(one) && !replaceable.includes(one) &&
        (one.origin.release > release.release || !accepts(sha256, one.package)));
    const isReplacement = installed.some((one) => one.species === species);
    const parallel = !isReplacement && installed.some(mustStay);
    const staying = isReplacement || parallel ? installed.filter((one) => one.species !== species) : [];
    const breaksCallers = isReplacement
      ? installed.some((one) => one.species === species && movesNames(sha256, one.package))
      : !parallel && installed.some((one) => !accepts(sha256, one.package));
    const replaces = installed.filter((one) => one !== same && !staying.includes(one)).map((one) => one.package);
    installed = [...staying, { package: sha256, species, origin }];
    return { name, release, request: { name, package: sha256, origin, parallel }, breaksCallers, replaces, retained };
  });
}

/** Returns the names of the deployed services and the `others` that need `later`, and cannot use an earlier release. */
function neededBy(
  later: PresentRelease,
  { name, release: earlier }: NamedRoot,
  others: readonly NamedRelease[],
  input: PlanInput,
): string[] {
  const changes = compareSchemas(input.schemaOf(later.package)!, input.schemaOf(earlier.package)!);
  const downgrade: Downgrade = { name, earlier, releases: input.releasesOf(earlier), changes };
  const installed = others.filter(({ origin, package: sha256 }) => {
    // The resolver has chosen dependencies that fit the releases of this installation.
    if (origin === null || input.releases.some((one) => one.package === sha256)) return false;
    const dependencies = input.releasesOf(origin)[origin.release - 1]?.dependencies;
    // The first service of a cycle records no species, and only another node may have an author's history.
    return dependencies?.some((one) => isSame(one, earlier) && isLaterSpecies(one.species, downgrade) !== false) ??
      true;
  });
  const deployed = input.callers.filter((caller) => isBrokenBy(caller, downgrade));
  return [...new Set([...installed.map((one) => one.name), ...deployed.map((one) => one.service)])].sort();
}

/**
 * Builds the record of where an installed release came from: its author, service and number, and the local names of the
 * services that it imports.
 */
export function originOf(name: string, release: PublishedRelease, input: PlanInput): Origin {
  const { authority, service, dependencies } = release;
  const names = new Map([
    [service, name],
    ...dependencies.map((one) => [one.name, localName(one, input)] as const),
  ]);
  const aliases = Object.fromEntries([...names].filter(([imported, local]) => imported !== local));
  return { authority, service, release: release.release, aliases };
}

/** Whether both are the same service of the same author. */
export function isSame(a: Identity, b: Identity): boolean {
  return a.authority === b.authority && a.service === b.service;
}
