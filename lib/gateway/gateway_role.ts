import { Hono } from "hono";
import { formatAddress } from "../base/mod.ts";
import { initHome } from "../host/home/mod.ts";
import type { Role, RoleEntry, RoleHost } from "../service/role/mod.ts";
import { outsideCalls } from "../rpc/mod.ts";
import { setOwnService } from "../service/mod.ts";
import { Gate, KnownHosts, TokenGrants } from "./access/mod.ts";
import { ClusterView } from "./cluster_view.ts";
import type { Gateway, RouteEnv, StartedPart } from "./gateway.ts";
import { GATEWAY_PARTS } from "./gateway_parts.ts";
import { gatewaySettings } from "./gateway_settings.ts";
import { isLoopback, type ListenerName, Listeners } from "./listeners.ts";
import { RequestTally } from "./request_tally.ts";
import type { Status } from "./role_api.ts";
import { UserServices } from "./user_services.ts";

/** The role `gateway`. */
export class GatewayRole implements Role {
  readonly #stopping = new AbortController();
  readonly #started: StartedPart[] = [];
  #listeners: Listeners | undefined;

  /** `roles` are all that this program has. */
  constructor(private readonly roles: readonly RoleEntry[]) {}

  start(host: RoleHost): Promise<readonly object[]> {
    return outsideCalls(() => this.#start(host)).catch(async (error: unknown) => {
      await this.stop();
      throw error;
    });
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#listeners?.close();
    await Promise.all(this.#started.map((part) => part.stop?.()));
  }

  async #start({ claim, env, log }: RoleHost): Promise<readonly object[]> {
    const node = initHome();
    const settings = gatewaySettings(env, node.gateway);
    // Other nodes know a caller by the service in its certificate.
    setOwnService(claim.name, claim.instance);
    const stopping = this.#stopping.signal;
    const listeners = this.#listeners = new Listeners(settings, log);
    const view = new ClusterView(node, stopping);
    await view.follow();
    const services = await UserServices.of(view, this.roles, claim.name);
    const hosts = new KnownHosts(settings.hosts, view, services);
    const tokens = new TokenGrants(stopping);
    const gateway: Gateway = {
      name: claim.name,
      env,
      view,
      services,
      routes: new Hono<RouteEnv>(),
      listeners,
      requests: new RequestTally(services),
      stopping,
      gateAt: ({ host }) =>
        new Gate({ hosts, tokens, origins: settings.origins, needsToken: settings.tokens || !isLoopback(host) }),
      log,
    };
    for (const start of GATEWAY_PARTS) this.#started.push(await start(gateway) ?? {});
    listeners.assertAny();
    return [{ status: () => statusOf(listeners) }, ...this.#started.flatMap(({ methods }) => methods ?? [])];
  }
}

function statusOf(listeners: Listeners): Status {
  const at = (name: ListenerName): string | null => {
    const address = listeners.addressOf(name);
    return address === undefined ? null : formatAddress(address.host, address.port);
  };
  return { http: at("http"), consul: at("consul"), dns: at("dns"), warnings: listeners.warnings };
}
