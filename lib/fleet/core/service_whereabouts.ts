/**
 * Looks up any service, also a node's own, in the records: where it is deployed, where its files are, and why no
 * instance answers.
 */
import { abbreviatedList, isMinority, NOT_REACHABLE, stageSuffix } from "../../base/mod.ts";
import type { Whereabouts } from "../../service/agent_api/mod.ts";
import type { FleetCore } from "./fleet_core.ts";
import { type Report, reportsOf } from "./service_plan.ts";
import { waitText } from "./service_status_report.ts";
import { reachOf } from "./copy_placement.ts";
import { isPinned, isStoppedOn } from "./pinned_placement.ts";

/** The maximum number of nodes listed in a message. */
const NAMED_MAX = 3;

/** The reason why a deployed service cannot be called now. */
export interface Absence {
  readonly message: string;
  /** True if the service is waiting for an absent node; false if an instance is about to start. */
  readonly isAway: boolean;
}

/** See `FleetApi.whereabouts`. */
export function whereaboutsOf(service: string, core: FleetCore): Whereabouts {
  const others = [...reportsOf(service, core.context).values()].filter(({ node }) => node.id !== core.self.id);
  const here = core.records.table.get("holding", service, core.self.id)?.body;
  const absence = absenceOf(service, core);
  const isByHand = here?.isByHand || others.some(({ status }) => status.isByHand);
  const isStaged = !isByHand && core.plan(service)?.size.isStaged;
  return {
    ...isStaged && { stage: stageSuffix(service) ?? "" },
    absence: absence?.isAway ? absence.message : null,
    deployedOn: namesOf(others.filter(({ node, status }) => node.isLive && (status.isHeld || status.isByHand))),
    filesOn: here?.hasData && here.isDataWanted ? [] : namesOf(
      others.filter(({ status }) => status.isDataWanted && status.hasData && !status.isHeld)
        .filter(({ status }) => !(status.isByHand && here?.isByHand)),
    ),
  };
}

/** Returns the sorted names of the nodes that have the service as their own. */
export function nodesWithOwn(service: string, core: FleetCore): string[] {
  return namesOf([...reportsOf(service, core.context).values()].filter(({ status }) => status.isByHand));
}

/**
 * Explains why no instance of a service answers. Returns undefined if no other node has the service, or if it is
 * stopped.
 */
export function absenceOf(service: string, core: FleetCore): Absence | undefined {
  const absence = plainAbsenceOf(service, core);
  if (!absence?.isAway) return absence;
  const far = [...reportsOf(service, core.context).values()]
    .filter(({ node, status }) =>
      (status.isHeld || status.isByHand) && !node.isLive && core.context.hasBundles?.(node.id)
    );
  if (far.length === 0) return absence;
  const message = `${service} runs on ${abbreviatedList(namesOf(far))}, which only bundles reach. A call cannot ` +
    "cross such a link: publish an event instead";
  return { message, isAway: true };
}

function plainAbsenceOf(service: string, core: FleetCore): Absence | undefined {
  const { context, self } = core;
  const plan = core.plan(service);
  if (plan === undefined || plan.releases.length === 0) {
    const deployed = [...reportsOf(service, context).values()]
      .filter(({ node, status }) => status.isByHand && node.id !== self.id);
    const live = deployed.filter(({ node }) => node.isLive);
    if (live.length > 0) {
      return { message: `${service} is starting on ${abbreviatedList(namesOf(live))}`, isAway: false };
    }
    if (deployed.length === 0) return undefined;
    return { message: `${service} is deployed on ${awayText(namesOf(deployed))}`, isAway: true };
  }
  if (plan.size.isStopped || (isPinned(plan.size) && plan.shares.size === 0)) return undefined;
  const absent = isMinority(reachOf(context)) ? `is ${NOT_REACHABLE}` : "does not run";
  const wait = waitText(plan, context);
  if (wait !== undefined) return { message: `${service} ${absent}: ${wait}`, isAway: true };
  const namesOfIds = (ids: Iterable<string>) => [...ids].map((id) => context.membership.get(id)!.name).sort();
  const running = plan.live.filter((id) => !isStoppedOn(plan.size, id));
  if (running.length > 0) {
    const reasons = core.report(plan).service.holders.flatMap(({ node, reason }) =>
      reason === null ? [] : [`; ${node}: ${reason.split("\n")[0]}`]
    );
    const nodes = abbreviatedList(namesOfIds(running));
    return { message: `${service} is starting on ${nodes}${reasons.slice(0, NAMED_MAX).join("")}`, isAway: false };
  }
  const held = [...plan.reports.values()].filter(({ node, status }) => status.isHeld && !node.isLive);
  const awaited = plan.shares.size > 0
    ? namesOfIds(plan.shares.keys().filter((id) => !isStoppedOn(plan.size, id)))
    : namesOf(held);
  const why = awaited.length > 0 ? `it waits for ${awayText(awaited)}` : core.report(plan).service.problems.join("; ");
  return { message: `${service} ${absent}: ${why}`, isAway: true };
}

function awayText(names: readonly string[]): string {
  return `${abbreviatedList(names)}, which ${names.length === 1 ? "is" : "are"} away`;
}

function namesOf(reports: readonly Report[]): string[] {
  return reports.map(({ node }) => node.name).sort();
}
