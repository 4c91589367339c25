import { answerWithin, holdsWithin, MS, SECOND } from "../../base/mod.ts";
import type { Fleet, Plan } from "../../fleet/mod.ts";
import type { GatewaySettings } from "../../host/home/mod.ts";
import { roleOf } from "../../package/mod.ts";
import type { AgentService } from "../api/mod.ts";
import type { FleetWiring } from "../orchestration/mod.ts";
import { type LocalServices, runsOtherProgram } from "../services/mod.ts";
import type { AgentOptions } from "./agent_options.ts";
import { autodeployGateway } from "./gateway_autodeploy.ts";
import type { Part } from "./lifecycle.ts";

/** How long a new agent waits for a service whose lease has lapsed. Callers give up after the same time. */
const LAPSED_RESTART_MS_MAX = 30 * SECOND;
/** How long it then waits for the writes that were held back during the restart to reach their copies. */
const HELD_WRITES_MS_MAX = 20 * SECOND;
/** How often the agent checks whether a takeover has ended. Each check computes the plans of all services. */
const TAKEOVER_POLL_MS = 500 * MS;
const STORE = "consensus";

/** Brings the built-in roles up to date with this binary and with `node.toml`. */
export class RoleRenewal implements Part {
  constructor(
    private readonly local: LocalServices,
    private readonly node: AgentService,
    private readonly kept: FleetWiring,
    private readonly gateway: GatewaySettings | undefined,
    private readonly options: AgentOptions,
  ) {}

  async settle(): Promise<void> {
    const { local, node, options } = this;
    const endMs = performance.now() + LAPSED_RESTART_MS_MAX;
    await this.#untilLeasedServicesRun();
    await this.#untilTakeoversEnd(endMs);
    if (local.isEnding) return;
    await local.roles.renew(local.supervisor, (request) => node.deploy(request), options.log);
    await autodeployGateway(this.gateway, local.supervisor, node, options);
  }

  /** Before an upgrade restarts this node's store member, waits for the takeovers on all nodes, which need the store. */
  async #untilTakeoversEnd(endMs: number): Promise<void> {
    const { local, kept: { fleet } } = this;
    if (!runsOtherProgram(STORE, local.supervisor) || leasedPlans(fleet).length === 0) return;
    await fleet.informed();
    const leftMs = Math.max(0, endMs - performance.now());
    await holdsWithin(leftMs, () => local.isEnding || !hasPendingTakeover(fleet), { intervalMs: TAKEOVER_POLL_MS });
  }

  /**
   * Before an upgrade replaces a gateway, waits until the services with a lease run again, and their writes are copied.
   * The replaced gateway would cut the requests that wait for them after 8 s.
   */
  async #untilLeasedServicesRun(): Promise<void> {
    const { supervisor, store } = this.local;
    const { leases, fleet, failover } = this.kept;
    // Read the stored state, because the supervisor omits the services that `heldBackOf` names.
    const leased = store.services().filter(({ releases }) => releases.at(-1)?.marks.isLeased);
    const hasOlderGateway = store.services().some(({ name, releases }) =>
      roleOf(releases.at(-1)!.package) === "gateway" && runsOtherProgram(name, supervisor)
    );
    if (leased.length === 0 || !hasOlderGateway) return;
    const isSettled = ({ name }: { name: string }): boolean =>
      leases.isUnwanted(name) || (leases.holds(name) && supervisor.core.isUp(name));
    await fleet.informed();
    const endMs = performance.now() + LAPSED_RESTART_MS_MAX;
    const leftMs = (): number => this.local.isEnding ? 0 : Math.max(0, endMs - performance.now());
    const untilSettled = (): Promise<boolean> =>
      holdsWithin(leftMs(), () => this.local.isEnding || leased.every(isSettled));
    await untilSettled();
    // A takeover needs the Raft store, and the renewal restarts this node's store member.
    const failovers = leased.map(({ name }) => failover.untilRunning(name));
    await answerWithin(Promise.allSettled(failovers), leftMs());
    // The lease may have returned to this node.
    await untilSettled();
    // A sync fails at once for a service without copies.
    const syncs = leased.filter(({ name }) => leases.holds(name)).map(({ name }) =>
      leases.sync(name, leases.fenceOf(name)!)
    );
    await answerWithin(Promise.allSettled(syncs), this.local.isEnding ? 0 : HELD_WRITES_MS_MAX);
  }
}

/** Returns the plans of the cluster's `exactly-one` services that should be running. */
function leasedPlans({ view }: Fleet): Plan[] {
  if (view === undefined) return [];
  return view.names().flatMap((name) => view.plan(name) ?? [])
    .filter(({ size, releases }) => size.keep === "exactly-one" && !size.isStopped && releases.length > 0);
}

/**
 * Whether a node is about to get a service's lease from the store. A service does not count if it has failed, if no
 * node can take it, or if it has its lease and only needs to start.
 */
function hasPendingTakeover(fleet: Fleet): boolean {
  const { view } = fleet;
  if (view === undefined || view.isInMinority) return false;
  return leasedPlans(fleet).some((plan) =>
    !plan.reports.values().some(({ isFresh, status }) => isFresh && (status.hasLease || status.up > 0)) &&
    view.report(plan).service.holders.some(({ state }) => state === "waiting" || state === "starting")
  );
}
