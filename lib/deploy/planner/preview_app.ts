import { CellError, fullName, mapConcurrent, nameList } from "../../base/mod.ts";
import { planDeploy, type ServiceLinks } from "../../project/app/mod.ts";
import {
  type BuiltPackage,
  claimedHosts,
  dataSettings,
  packageManifest,
  programSettings,
  publicPortsOf,
} from "../../package/mod.ts";
import { NO_EVENTS } from "../../schema/mod.ts";
import type { HttpSite, PortRoute, ServiceImports } from "../../service/agent_api/mod.ts";
import { deployedMembers, membersOf } from "../app/mod.ts";
import { callersOf, outsideImports } from "../consequences/mod.ts";
import {
  type DeployContext,
  type DeployOptions,
  type Prepared,
  type PreviewedRelease,
  report,
  type Reporter,
  SERVICES_AT_ONCE,
} from "../model/mod.ts";
import { breakingError, refusalOf } from "../packages/mod.ts";
import { previewRelease } from "../targets/mod.ts";
import { type FindingCode, keptFindings, lineOf } from "../../service/findings/mod.ts";
import type { AppOverview, PlannedService } from "./draft.ts";

/** Previews an application's services, and orders those that change. Throws if the cluster would refuse one. */
export async function previewApp(
  context: DeployContext,
  name: string,
  releases: readonly Prepared[],
  options: DeployOptions,
): Promise<{ services: PlannedService[]; app: AppOverview }> {
  const { agent } = context;
  const members = await membersOf(agent, name);
  const deployed = deployedMembers(members);
  const replaced = [...new Set([...releases.map(({ built }) => built.service), ...options.prune ? deployed : []])];
  let imports: Promise<ServiceImports[]> | undefined;
  const outside = (): Promise<ServiceImports[]> => imports ??= outsideImports(context, replaced);
  // A new release may claim a host of these services: this deploy replaces or removes them, and no two new releases
  // claim the same host.
  const takesHostsFrom = deployed.filter((service) => replaced.includes(service));
  const { services: fleet } = await agent.fleet();
  const foundsStore = releases.some(({ built }) =>
    dataSettings(built.config) && !fleet.some(({ name, copies }) => name === built.service && copies !== undefined)
  );
  const services = await mapConcurrent(releases, SERVICES_AT_ONCE, async (prepared): Promise<PlannedService> => {
    const { service, sha256 } = prepared.built;
    const kept = fleet.find(({ name, release }) => name === service && release !== null);
    const request = { ...prepared.request, takesHostsFrom };
    const one = await previewService(context, { ...prepared, request, foundsStore }, options, outside);
    const isSame = kept?.releases[0]?.package === (one.preview.confinedPackage ?? sha256) &&
      one.preview.changes.length === 0 &&
      !kept.isStopped &&
      !kept.isRollingOut && !members.some((member) => member.service === service && member.isPending);
    return { ...one, action: isSame ? "unchanged" : kept ? "update" : "create", kept };
  });
  const sites = await agent.sites();
  const hasPorts = releases.some(({ built }) => publicPortsOf(built.config).length > 0);
  const routes = hasPorts ? await agent.publicPorts() : [];
  const links = releases.map(({ built }) => linksOf(built, sites, routes));
  const order = planDeploy(links, new Set(namesWith(services, "create", "update")), deployed);
  return { services, app: { name, order, members, links, replaced, outside } };
}

/** Emits the order of a deploy, and reports the problems of the services that it skips. */
export function reportOrder(
  context: Reporter,
  { name: app, order, members }: AppOverview,
  services: readonly PlannedService[],
  { prune }: DeployOptions,
): void {
  if (members.some(({ isPending }) => isPending)) {
    const text = `${app}: the last deploy did not finish. If this one fails, it takes back only its own changes`;
    report(context, "deploy-unfinished", undefined, text);
  }
  const deployed = deployedMembers(members);
  const joining = namesWith(services, "update", "unchanged").filter((name) => !deployed.includes(name));
  const created = namesWith(services, "create");
  context.emit({ kind: "app-ordered", app, order, created, joining, prunes: prune === true });
  for (const name of order.unchanged) {
    const kept = services.find(({ built }) => built.service === name)?.kept;
    for (const one of kept ? keptFindings(kept) : []) report(context, one.code as FindingCode, name, lineOf(one));
  }
}

function namesWith(services: readonly PlannedService[], ...actions: PlannedService["action"][]): string[] {
  return services.filter(({ action }) => actions.includes(action)).map(({ built }) => built.service);
}

/**
 * Previews one service's deploy. `--breaking` allows a breaking change if no caller outside this deploy imports the
 * broken part.
 */
async function previewService(
  context: DeployContext,
  prepared: Prepared,
  options: DeployOptions,
  outside: AppOverview["outside"],
): Promise<PreviewedRelease> {
  const { built, request } = prepared;
  const { service } = built;
  const target = { kind: "cluster" } as const;
  try {
    return await previewRelease(context, target, prepared, options);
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
      throw breakingError(`${why}. Nothing was changed. --force deploys it anyway`);
    }
    if (!options.breaking) {
      const why = `the new types of ${service} would break callers that use connect(), a gateway or a generated client`;
      throw breakingError(`${why}. Nothing was changed. If it has none, add --breaking`);
    }
    const text = `${service} has breaking changes: calls with its old types fail until their callers are replaced`;
    report(context, "breaking-allowed", service, text);
    return await previewRelease(context, target, { ...prepared, request: { ...request, force: true } }, options);
  }
}

function linksOf(
  { service, sha256, config, events = NO_EVENTS }: BuiltPackage,
  sites: readonly HttpSite[],
  routes: readonly PortRoute[],
): ServiceLinks {
  const { uses, http, image } = programSettings(config);
  const { imports, remoteImports, stage, app } = packageManifest(sha256);
  const called = [...Object.keys({ ...imports, ...remoteImports }), ...uses, ...image?.after ?? []];
  const claimed = claimedHosts(http);
  const sameHosts = sites.filter(({ hosts, path }) =>
    path === http?.path && hosts.some((one) => claimed.includes(one))
  );
  const samePorts = routes.filter(({ port }) => publicPortsOf(config).includes(port));
  return {
    name: service,
    calls: called.map((name) => fullName(name, { app, stage })),
    publishes: Object.keys(events.publishes),
    handles: Object.values(events.handles).map(({ on }) => on),
    hostOwners: [...sameHosts, ...samePorts].map((one) => one.service),
  };
}
