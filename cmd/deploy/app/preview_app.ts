import { CellError, mapConcurrent, nameList, serviceInStage } from "../../../lib/base/mod.ts";
import { type AppPlan, planDeploy, type ServiceLinks } from "../../../lib/project/app/mod.ts";
import { type BuiltPackage, packageManifest, programSettings } from "../../../lib/project/package/mod.ts";
import { NO_EVENTS } from "../../../lib/schema/mod.ts";
import type {
  AppMember,
  DeployChange,
  HttpSite,
  KeptService,
  ServiceImports,
} from "../../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../../lib/service/agent_client/mod.ts";
import { checkEvents } from "../../events/deploy_compatibility_check.ts";
import { warn } from "../../terminal/warn.ts";
import { refusalOf, requestOf } from "../build_and_upload.ts";
import type { NodePreview } from "../change_summary.ts";
import type { ReleaseOptions } from "../deploy_options.ts";
import { clusterTarget } from "../kept/cluster_target.ts";
import type { Prepared, SourceTarget } from "../pipeline.ts";
import type { AppScope, ScopedService } from "./app_scope.ts";
import { findByHand, type HandDeployment } from "./hand_deployments.ts";
import { callersOf, outsideImports } from "./outside_callers.ts";
import { assertPrunable, assertSameApp } from "./prune.ts";

/** The number of concurrent previews. An agent accepts only a few package uploads at a time. */
const PREVIEWS_AT_ONCE = 3;

/** The options of `cell deploy` that apply to an application. */
export interface AppOptions extends Pick<ReleaseOptions, "force" | "observe" | "dryRun" | "json"> {
  prune?: true;
  breaking?: true;
  leaveData?: true;
}

/** A built service with the preview of its deploy. */
export interface ServicePreview {
  readonly target: SourceTarget;
  readonly prepared: Prepared;
  readonly previews: NodePreview[];
  readonly changes: DeployChange[];
  readonly action: "create" | "update" | "unchanged";
  readonly kept: KeptService | undefined;
  readonly byHand: HandDeployment | undefined;
}

/** The plan of a deploy that has passed all checks, with each service's preview. */
export interface AppPreview extends AppPlan {
  readonly services: ReadonlyMap<string, ServicePreview>;
}

/** Plans a deploy without changing any service. Throws if the cluster would refuse any part of it. */
export async function previewApp(
  agent: AgentClient,
  scope: AppScope,
  packages: readonly BuiltPackage[],
  members: readonly AppMember[],
  options: AppOptions,
): Promise<AppPreview> {
  const deployed = members.filter(({ isKept }) => isKept).map(({ service }) => service);
  const replaced = [...new Set([...packages.map(({ service }) => service), ...options.prune ? deployed : []])];
  let imports: Promise<ServiceImports[]> | undefined;
  const outside = (): Promise<ServiceImports[]> => imports ??= outsideImports(agent, replaced);
  // A new release may claim a host of these services: this deploy replaces or removes them, and `buildApp` has checked that no
  // two new releases claim the same host.
  const takesHostsFrom = deployed.filter((service) => replaced.includes(service));
  const { services: fleet } = await agent.fleet();
  const services = new Map(
    await mapConcurrent([...packages.entries()], PREVIEWS_AT_ONCE, async ([index, built]) => {
      const { service } = built;
      const kept = fleet.find(({ name, release }) => name === service && release !== null);
      const byHand = kept === undefined ? await findByHand(agent, service) : undefined;
      const one = await previewService(agent, scope.services[index]!, built, { ...options, takesHostsFrom }, outside);
      const changes = one.previews.flatMap(({ preview }) => preview?.changes ?? []);
      const isSame = kept?.releases[0]?.package === built.sha256 && changes.length === 0 && !kept.isStopped &&
        !kept.isRollingOut && !members.some((member) => member.service === service && member.isPending);
      const action = isSame ? "unchanged" : kept ?? byHand ? "update" : "create";
      return [service, { ...one, changes, action, kept, byHand }] as const;
    }),
  );
  const changed = packages.filter(({ service }) => services.get(service)!.action !== "unchanged");
  const parties = replaced.map((service) => ({
    service,
    ...services.get(service)?.prepared.built.events ?? NO_EVENTS,
  }));
  for (const built of changed) await checkEvents(built, options, parties);
  const sites = await agent.sites();
  const links = packages.map((built) => linksOf(built, sites));
  const plan = planDeploy(links, new Set(changed.map(({ service }) => service)), deployed);
  if (options.prune && !options.force) assertSameApp(scope.app, links, deployed);
  for (const service of options.prune ? plan.left : []) {
    const siblings = links.filter(({ calls }) => calls.includes(service)).map(({ name }) => name);
    await assertPrunable(agent, service, options.force ? [] : [...siblings, ...callersOf(service, await outside())]);
  }
  return { ...plan, services };
}

/**
 * Previews one service's deploy. `--breaking` allows a breaking change if no caller outside this deploy imports the
 * broken part.
 */
async function previewService(
  agent: AgentClient,
  { service, name, folder, config }: ScopedService,
  built: BuiltPackage,
  options: AppOptions & { takesHostsFrom: string[] },
  outside: () => Promise<ServiceImports[]>,
): Promise<Pick<ServicePreview, "target" | "prepared" | "previews">> {
  const release = { mode: "deploy", source: folder, name } as const;
  // The agent keeps any setting that a request omits. The folder alone must determine the settings, so pass the
  // defaults explicitly.
  const { spread = "node", where = [] } = config.cluster ?? {};
  const target = clusterTarget(release, { ...options, spread, where, json: undefined });
  const preview = async (terms: AppOptions) => {
    const prepared = { ...release, built, request: requestOf("deploy", built, {}, terms) };
    return { target, prepared, previews: await target.preview(agent, prepared) };
  };
  try {
    return await preview(options);
  } catch (error) {
    const changes = error instanceof CellError ? refusalOf(error.cause)?.changes : undefined;
    // Refuse the breaking change if browsers or other clusters may call the service, because no package manifest lists
    // those callers.
    if (
      changes === undefined || built.config.isPublic ||
      changes.some(({ path, compatible }) => path === "[cell.http]" && !compatible)
    ) throw error;
    const callers = callersOf(service, await outside(), changes);
    if (callers.length > 0) {
      const why = `the new types of ${service} break ${nameList(callers)}, which this deploy does not replace`;
      throw new CellError("FAILED_PRECONDITION", `${why}. Nothing was changed. --force deploys it anyway`);
    }
    if (!options.breaking) {
      throw new CellError(
        "FAILED_PRECONDITION",
        `the new types of ${service} would break callers that use connect(), a gateway or a generated client. ` +
          "Nothing was changed. If it has none, add --breaking",
      );
    }
    warn([`${service} has breaking changes: calls with its old types fail until their callers are replaced`]);
    return await preview({ ...options, force: true });
  }
}

function linksOf(
  { service, sha256, config, events = NO_EVENTS }: BuiltPackage,
  sites: readonly HttpSite[],
): ServiceLinks {
  const { uses, http } = programSettings(config);
  const { imports, remoteImports, stage } = packageManifest(sha256);
  const called = [...Object.keys({ ...imports, ...remoteImports }), ...uses];
  return {
    name: service,
    calls: called.map((name) => serviceInStage(name, stage)),
    publishes: Object.keys(events.publishes),
    handles: Object.values(events.handles).map(({ on }) => on),
    hostOwners: sites.filter(({ hosts, path }) =>
      path === http?.path && hosts.some((host) => http.hosts.includes(host))
    )
      .map((site) => site.service),
  };
}
