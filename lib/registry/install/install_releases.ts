import type { NamedRelease, Origin } from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { isOffered, isShortOfRoom, packageSchema } from "../../package/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { type PublishedRelease, releasesOf } from "../core/mod.ts";
import { storedHistory } from "../authors/mod.ts";
import { deployedCallers } from "./deployed_callers.ts";
import { checkEventTypes } from "./event_type_check.ts";
import { isSame, originOf, type PlanInput, planInstall, type PlanStep, type RetainedRelease } from "./install_plan.ts";
import { stagesOf } from "./install_stages.ts";
import type { RegistryFetcher } from "./registry_fetcher.ts";
import { rollOut, type RollOutTerms } from "./roll_out.ts";

/** The releases to install, and where. */
export interface Installation extends Pick<PlanInput, "roots" | "releases" | "isProvided" | "pinned"> {
  readonly agent: AgentClient;
  /** The service whose lock file pins the releases. Its own deployment keeps no later release. */
  readonly project?: string | undefined;
  /** The environment variables that the requested services get beside their previous ones. */
  readonly env?: Record<string, string> | undefined;
  /** See `DeployRequest.unsetEnv`. */
  readonly unsetEnv?: string[] | undefined;
  /** The HTTP host names of the requested services. They replace the previous ones. */
  readonly hosts?: string[] | undefined;
  /** The ports of `[cell.ports]` to open. They replace the previous ones. */
  readonly ports?: number[] | undefined;
}

/** The options and callbacks of an installation. */
export interface InstallTerms extends RollOutTerms {
  /** Whether incompatible event types only cause a warning. @default false */
  readonly isForced?: boolean | undefined;
}

/** The outcome for one release. */
export interface InstallOutcome {
  /** The service's name on the node. */
  readonly name: string;
  readonly service: string;
  readonly authority: string;
  readonly release: number;
  readonly package: string;
  readonly species: string;
  /**
   * The outcome for the release. "beside": it was installed, and releases with other schemas (species) stay
   * installed too. "superseded": the node keeps a later, compatible release.
   */
  readonly action: "installed" | "beside" | "unchanged" | "superseded";
  /** For "superseded", the number of the later release. */
  readonly successor: number | null;
  /** The peer or mirror that delivered the package; null if this node had it. */
  readonly from: string | null;
  /** Whether the release was requested directly, and is not just a dependency. */
  readonly isRoot: boolean;
  /** The numbers of the releases that this one replaced. */
  readonly replaced: readonly number[];
  /** The later releases that stay because other services need them. Absent if there are none. */
  readonly retained?: readonly RetainedRelease[];
  /**
   * Warnings that the service's sandbox on the node is incomplete or missing. Absent if there are none, or if the
   * service is unchanged.
   */
  readonly sandboxWarnings?: readonly string[];
}

/**
 * Plans an installation against the node's current releases. The packages must already be on this machine. Throws like
 * `planInstall`.
 */
export async function stepsFor(
  { agent, project, env, unsetEnv, hosts, ports, ...wanted }: Installation,
): Promise<PlanStep[]> {
  const present = await agent.origins();
  const mayGoBack = wanted.releases.some((one) =>
    wanted.pinned?.has(one.package) &&
    present.some(({ origin }) => origin !== null && isSame(origin, one) && origin.release > one.release)
  );
  const input = {
    ...wanted,
    present,
    isStanding,
    callers: mayGoBack ? (await deployedCallers(agent)).filter(({ service }) => service !== project) : [],
    releasesOf: storedReleases,
    schemaOf: await schemasOf(wanted.releases, present),
  };
  return planInstall(input).map((step) => {
    const { name, release, request, successor } = step;
    if ((env ?? unsetEnv ?? hosts ?? ports) === undefined || successor !== undefined || !isRoot(step, wanted)) {
      return step;
    }
    const again = { name, package: release.package, origin: originOf(name, release, input), parallel: false };
    const asked = request ?? again;
    const origin = { ...asked.origin, ...hosts && { hosts }, ...ports && { ports } };
    return { ...step, request: { ...asked, ...env && { env }, ...unsetEnv && { unsetEnv }, origin } };
  });
}

/**
 * Fetches the packages, checks their event types, and deploys them, dependencies first. Their code runs only if they
 * replace a running service. Throws like `fetchPackage`, `checkEventTypes` and `rollOut`.
 */
export async function installReleases(
  installation: Installation,
  fetcher: RegistryFetcher,
  terms: InstallTerms,
): Promise<InstallOutcome[]> {
  const { agent, releases } = installation;
  if (isShortOfRoom()) await agent.makeRoom();
  await fetcher.packages(releases);
  const steps = await stepsFor(installation);
  const requests = steps.flatMap(({ request }) => request ?? []);
  const before = await agent.origins();
  await checkEventTypes(agent, without(requests, before), terms);
  const answers = await rollOut(agent, stagesOf(steps), before, terms);
  const isDryRun = answers.size < requests.length;
  if (isDryRun) return [];
  const gone = without(before, await agent.origins());
  return await Promise.all(steps.map(async (step): Promise<InstallOutcome> => {
    const { name, request, successor, release: { service, authority, release, package: sha256, species } } = step;
    const isChanged = request !== undefined && answers.get(request)!.action !== "unchanged";
    const sandboxWarnings = request && answers.get(request)!.sandboxWarnings;
    const untouched = successor === undefined ? "unchanged" : "superseded";
    return {
      name,
      service,
      authority,
      release,
      package: sha256,
      species,
      action: !isChanged ? untouched : request.parallel ? "beside" : "installed",
      successor: successor ?? null,
      from: await fetcher.package(step.release) ?? null,
      isRoot: isRoot(step, installation),
      replaced: gone.flatMap((old) => isChanged && old.name === name ? old.origin?.release ?? [] : []),
      ...step.retained?.length ? { retained: step.retained } : {},
      ...sandboxWarnings && { sandboxWarnings },
    };
  }));
}

type Named = Pick<NamedRelease, "name" | "package">;

function without<One extends Named>(releases: readonly One[], others: readonly Named[]): One[] {
  return releases.filter((one) => !others.some((other) => other.name === one.name && other.package === one.package));
}

function isRoot({ name, release }: PlanStep, { roots }: Pick<Installation, "roots">): boolean {
  return roots.some((root) => root.name === name && root.release === release);
}

function storedReleases({ authority, service }: Pick<Origin, "authority" | "service">): PublishedRelease[] {
  const history = storedHistory(authority);
  return history === undefined ? [] : releasesOf(history, service);
}

/** Whether a release is still in its author's history and not withdrawn. A revocation can remove releases. */
function isStanding(origin: Origin, sha256: string): boolean {
  const found = storedReleases(origin)[origin.release - 1];
  return found !== undefined && found.package === sha256 && found.withdrawal === undefined;
}

async function schemasOf(
  releases: readonly PublishedRelease[],
  present: readonly NamedRelease[],
): Promise<(sha256: string) => Schema | undefined> {
  const related = present.filter(({ origin }) => releases.some(({ service }) => service === origin?.service));
  const schemas = new Map<string, Schema>();
  for (const { package: sha256 } of [...releases, ...related]) {
    if (isOffered(sha256) && !schemas.has(sha256)) schemas.set(sha256, await packageSchema(sha256));
  }
  return (sha256) => schemas.get(sha256);
}
