import { holdsWithin, SECOND } from "../../base/mod.ts";
import type { GatewaySettings } from "../../host/home/mod.ts";
import type { AgentService } from "../api/mod.ts";
import type { FleetWiring } from "../fleet_adapter/mod.ts";
import type { LocalServices } from "../services/mod.ts";
import type { AgentOptions } from "./agent_options.ts";
import { autodeployGateway } from "./gateway_autodeploy.ts";
import type { Part } from "./lifecycle.ts";

/** How long a new agent waits for a service whose lease has lapsed. Callers give up after the same time. */
const LAPSED_RESTART_MS_MAX = 30 * SECOND;
/** The species of the gateways of fdf4ef19 and cfcee229, which cut their requests 8 s after they are replaced. */
const OLDER_GATEWAY_SPECIES = "c4a84bf25b1979af";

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
    await this.#untilLeasedServicesRun();
    if (local.isEnding) return;
    await local.roles.renew(local.supervisor, (request) => node.deploy(request), options.log);
    await autodeployGateway(this.gateway, local.supervisor, node, options);
  }

  /**
   * Before an upgrade replaces an older gateway, waits until the services whose lease has lapsed run again. That gateway
   * would fail the requests that wait for them.
   */
  async #untilLeasedServicesRun(): Promise<void> {
    const { supervisor, store } = this.local;
    const { leases, fleet } = this.kept;
    // Read the stored state, because the supervisor omits the services that `heldBackOf` names.
    const leased = store.services().filter(({ releases }) => releases.at(-1)?.marks.isLeased);
    const hasOlderGateway = supervisor.core.instances().some(({ species }) => species === OLDER_GATEWAY_SPECIES);
    if (leased.length === 0 || !hasOlderGateway) return;
    const isSettled = ({ name }: { name: string }): boolean =>
      leases.isUnwanted(name) || (leases.holds(name) && supervisor.core.isUp(name));
    await fleet.informed();
    await holdsWithin(LAPSED_RESTART_MS_MAX, () => this.local.isEnding || leased.every(isSettled));
  }
}
