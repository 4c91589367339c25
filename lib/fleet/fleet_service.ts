import {
  type DrainProgress,
  findMember,
  type FleetApi,
  type FleetNode,
  type FleetStatus,
  type KeepAnswer,
  type KeepRequest,
  type KeptProgress,
  type KeptService,
  type Member,
  type NodeExposure,
  type Whereabouts,
} from "../service/agent_api/mod.ts";
import { CellError, isMachineTerm, MS } from "../base/mod.ts";
import { currentCall } from "../rpc/mod.ts";
import { withRule } from "../service/findings/mod.ts";
import {
  type FleetCore,
  isCopyBeingReplaced,
  isPublicNode,
  isRecordSubject,
  MANY_NODES,
  type MemberNode,
  nodesWithOwn,
  noRefusals,
  whereaboutsOf,
} from "./core/mod.ts";
import { readRepair } from "./read_repair.ts";
import type { SecretMerger } from "./secret_merger.ts";
import type { FleetDriver } from "./fleet_driver.ts";
import type { DesiredStateEditor } from "./desired_state_editor.ts";
import type { DeployPort } from "./agent_interfaces.ts";

/**
 * The maximum interval between status polls of a progress stream. Polling is needed because node timeouts raise no
 * event.
 */
const POLL_MS_MAX = 500 * MS;
/** The least pause between two reports of progress, for each member of a large cluster. */
const PAUSE_PER_NODE_MS = 5 * MS;
/** The number of services that `fleet` describes before it yields to the event loop. */
const SERVICES_PER_SLICE = 20;

/** The dependencies of a `FleetService`. */
export interface FleetServiceOptions {
  readonly fleet: FleetDriver;
  readonly editor: DesiredStateEditor;
  readonly deploys: DeployPort;
  readonly merger: SecretMerger;
  members(): Promise<Member[]>;
  /** Returns why each node runs an extra replica near its callers (`KeptHolder.near`), by node id. */
  nearReasons(service: string): ReadonlyMap<string, string>;
  /** Whether this node could pin a service that no other node has. */
  canPin(service: string): boolean;
  /** See `KeptService.gapMs`. */
  gapMs(service: string): number | undefined;
  /** See `FleetApi.keptFailure`. */
  failureText(service: string, reason: string): string | undefined;
}

/** Implements the agent's RPC methods for the cluster's services. */
export class FleetService implements Omit<FleetApi, "releases" | "rollback" | "undoRelease" | "changeOn"> {
  constructor(private readonly options: FleetServiceOptions) {}

  async nodeExposures(): Promise<NodeExposure[]> {
    const { core, link } = await this.options.fleet.informed() ?? {};
    return [...core?.membership.values() ?? []]
      .map((node) => ({ node: node.name, isPublic: isPublicNode(node), router: link?.routerOf(node.id) ?? null }));
  }

  async intermittentNodes(): Promise<string[]> {
    const context = (await this.options.fleet.informed())?.core.context;
    return context?.membership.values().filter((node) => !context.staysUp(node)).map(({ id }) => id).toArray() ?? [];
  }

  async fleet(): Promise<FleetStatus> {
    const core = (await this.options.fleet.informed())?.core;
    const services: KeptService[] = [];
    for (const [index, name] of (core?.names().sort() ?? []).entries()) {
      if (index % SERVICES_PER_SLICE === SERVICES_PER_SLICE - 1) await new Promise(setImmediate);
      const { service } = progressOf(core, name);
      const failure = this.options.merger.failureOf(name);
      if (failure !== undefined && service !== null) {
        service.problems.push(failure);
        (service.findings ??= []).push({ code: "secrets-not-merged", text: failure });
      }
      if (service?.findings) service.findings = service.findings.map(withRule);
      for (const [id, near] of this.options.nearReasons(name)) {
        const holder = service?.holders.find(({ nodeId }) => nodeId === id);
        if (holder !== undefined) holder.near = near;
      }
      if (service !== null) services.push(service);
    }
    const nodes = [...core?.membership.values() ?? []].map(fleetNodeOf).sort((
      one,
      other,
    ) => (one.name < other.name ? -1 : 1));
    const refused = { ...core?.records.refused ?? noRefusals() };
    return { services, nodes, refused };
  }

  async kept(service: string): Promise<KeptService | null> {
    const { fleet } = this.options;
    return await fleet.isKept(service) ? this.#progressOf(fleet.session?.core, service).service : null;
  }

  async whereabouts(service: string): Promise<Whereabouts> {
    // Validate the name first, because it becomes part of a path.
    const hasFilesHere = isRecordSubject(service) && await this.options.deploys.hasData(service);
    const core = (await this.options.fleet.loaded())?.core;
    const isFree = core === undefined || isFreeName(service, core);
    const here = { hasFilesHere, ...isFree && this.options.canPin(service) && { canPin: true as const } };
    if (core === undefined) return { absence: null, deployedOn: [], filesOn: [], ...here };
    // Ask for fresh statuses, since a user may have deleted the files after their node's last check.
    if (whereaboutsOf(service, core).filesOn.length > 0) await readRepair(core, service);
    return { ...whereaboutsOf(service, core), ...here };
  }

  keptFailure(service: string, reason: string): Promise<string | null> {
    return Promise.resolve(this.options.failureText(service, reason) ?? null);
  }

  keep(request: KeepRequest): Promise<KeepAnswer> {
    return this.options.editor.keep(request);
  }

  async move(service: string, from: string, to: string, leaveData: boolean): Promise<void> {
    const members = await this.options.members();
    // Look among the service's nodes first: gossip forgets a node that has left, but the service may still wait for it.
    const source = (await this.kept(service))?.holders.find(({ nodeId }) => nodeId === from)?.nodeId;
    await this.options.editor.move(
      service,
      source ?? findMember(members, from).id,
      findMember(members, to).id,
      leaveData,
    );
  }

  async *followKept(service: string): AsyncGenerator<KeptProgress, void, void> {
    const signal = currentCall()?.signal;
    const { core, changes } = await this.options.fleet.opened(`following ${service}`);
    if (core.plan(service) === undefined) changes.require(service);
    yield* this.#steps(`following ${service}`, signal, ({ core }) => {
      const step = this.#progressOf(core, service);
      return { step, isLast: step.isSettled };
    });
  }

  async *drain(leaveData: boolean): AsyncGenerator<DrainProgress, void, void> {
    const signal = currentCall()?.signal;
    const { fleet, deploys } = this.options;
    const session = await fleet.opened("draining this node");
    const copied = session.core.names().flatMap((service) => {
      const nodes = fleet.plan(service)?.copies?.candidates ?? [];
      const count = nodes.filter((node) => !node.spec?.isDrained).length;
      return nodes.includes(session.core.self) ? [{ service, count }] : [];
    });
    const files = new Map<string, string | null>();
    for (const service of leaveData ? [] : session.changes.drain.held()) {
      files.set(service, await deploys.dataFile(service));
    }
    await session.commit("", [session.changes.drain.begin((service) => files.get(service) ?? null, leaveData)]);
    yield* this.#steps("draining this node", signal, ({ core, changes }) => {
      if (!core.self.spec!.isDrained) throw new CellError("ABORTED", `draining ${core.self.name}: it was undone`);
      const remaining = changes.drain.held();
      changes.drain.assertMoving(remaining);
      for (const { service, count } of copied) {
        const plan = remaining.includes(service) ? undefined : fleet.plan(service);
        if (plan !== undefined && isCopyBeingReplaced(plan, core.self, count, core.context)) remaining.push(service);
      }
      const byHand = deploys.names().filter((name) => fleet.desiredState(name)?.size.pinned.length !== 0);
      return { step: { remaining, byHand }, isLast: remaining.length === 0 };
    });
  }

  async undrain(): Promise<void> {
    const session = await this.options.fleet.opened("ending the drain of this node");
    await session.commit("", [{ ...session.core.self.spec!, isDrained: false }]);
  }

  #progressOf(core: FleetCore | undefined, name: string): KeptProgress {
    const { isSettled, service } = progressOf(core, name);
    const gapMs = this.options.gapMs(name);
    return { isSettled, service: service && { ...service, ...gapMs !== undefined && { gapMs: Math.round(gapMs) } } };
  }

  /** Yields the result of `poll` whenever it changes, until `isLast` is set. */
  async *#steps<Step>(
    what: string,
    signal: AbortSignal | undefined,
    poll: (session: NonNullable<FleetDriver["session"]>) => { step: Step; isLast: boolean },
  ): AsyncGenerator<Step, void, void> {
    const { fleet } = this.options;
    for (let told = ""; !signal?.aborted;) {
      const session = await fleet.opened(what);
      const seen = fleet.stepped.count;
      const { step, isLast } = poll(session);
      const text = JSON.stringify(step, (key, value) => (key === "replacedInMs" ? undefined : value));
      if (text !== told) yield step;
      if (isLast) return;
      told = text;
      // A step lists all nodes, and the status of each node causes one.
      const { size } = session.core.membership;
      if (size >= MANY_NODES) await Bun.sleep(Math.min(size * PAUSE_PER_NODE_MS, POLL_MS_MAX));
      await fleet.stepped.after(seen, signal, POLL_MS_MAX);
    }
  }
}

/** Whether no node has a service of this name as its own, and no stranger's records have a release of it. */
function isFreeName(service: string, core: FleetCore): boolean {
  return nodesWithOwn(service, core).length === 0 && !core.plan(service)?.releases.length;
}

function progressOf(core: FleetCore | undefined, service: string): KeptProgress {
  const plan = core?.plan(service);
  if (plan === undefined) return { isSettled: true, service: null };
  const report = core!.report(plan);
  return plan.code.phase === "removed" ? { ...report, service: null } : report;
}

function fleetNodeOf({ name, id, isLive, spec }: MemberNode): FleetNode {
  const { labels = {}, capacity = 0, managers = [], preset = "", isDrained = false } = spec ?? {};
  return {
    name,
    id,
    isLive,
    canKeep: spec !== undefined,
    labels: Object.fromEntries(Object.entries(labels).filter(([key]) => !isMachineTerm(key))),
    capacity,
    managers: [...managers],
    preset,
    isDrained,
  };
}
