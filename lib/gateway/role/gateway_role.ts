import { Hono } from "hono";
import { answerWithin, formatAddress, isLoopback, MS, SECOND } from "../../base/mod.ts";
import { dataDirectory, initHome, markProcess } from "../../host/home/mod.ts";
import type { Role, RoleEntry, RoleHost } from "../../service/role/mod.ts";
import { DEV_VARIABLE } from "../../service/agent_api/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { setOwnService } from "../../service/mod.ts";
import { AllowedHosts, Gate, LocalServices, ProxyWarning, TokenGrants } from "../access/mod.ts";
import { ClusterView, UserServices } from "../cluster/mod.ts";
import {
  FailingSites,
  type Gateway,
  Listeners,
  RequestCounter,
  RequestDrain,
  type RouteEnv,
  type StartedPart,
} from "../context/mod.ts";
import { limitConnections } from "./connection_limit.ts";
import { GATEWAY_PARTS } from "./part_start_order.ts";
import type { Status } from "../role_api.ts";
import { gatewaySettings, type ListenerName } from "../settings/mod.ts";

/** How often a gateway that stops checks the time limits of its requests. */
const REVIEW_MS = 100 * MS;
/** How often it tells the agent that it still works. The agent kills a draining role after 12 s without that. */
const HAND_OVER_MS = 2 * SECOND;

/** The role `gateway`. */
export class GatewayRole implements Role {
  readonly startsEarly = true;
  readonly #stopping = new AbortController();
  readonly #ended = new AbortController();
  readonly #started: StartedPart[] = [];
  #listeners: Listeners | undefined;
  #stopped: Promise<void> | undefined;
  #finished: Promise<void> | undefined;
  #host: RoleHost | undefined;

  /** `roles` lists all built-in roles of this binary. */
  constructor(private readonly roles: readonly RoleEntry[]) {}

  start(host: RoleHost): Promise<readonly object[]> {
    this.#host = host;
    return outsideCalls(() => this.#start(host)).catch(async (error: unknown) => {
      await this.stop();
      await this.drained();
      throw error;
    });
  }

  /** Frees the ports. The open requests go on. */
  stop(): Promise<void> {
    return this.#stopped ??= this.#stop();
  }

  /** Resolves when the open requests have ended. */
  async drained(): Promise<void> {
    await this.#finished;
  }

  async #stop(): Promise<void> {
    await this.#listeners?.stopAccepting();
    this.#stopping.abort();
    if (this.#host && this.#listeners) this.#finished = this.#finishRequests(this.#host, this.#listeners);
  }

  async #finishRequests({ claim, handOver }: RoleHost, listeners: Listeners): Promise<void> {
    using cleanup = new DisposableStack();
    // The gateway is about to release its name, and access lists must still recognize its calls.
    cleanup.defer(markProcess(claim.instance));
    const drain = new RequestDrain(() => performance.now());
    const timeUp = Promise.withResolvers<void>();
    const closed = listeners.close(timeUp.promise);
    const review = (): void => {
      drain.review(this.#started.flatMap((part) => part.busyClients?.() ?? []));
      if (drain.isOver) timeUp.resolve();
    };
    review();
    cleanup.adopt(setInterval(review, REVIEW_MS), clearInterval);
    if (handOver !== undefined) cleanup.adopt(setInterval(handOver, HAND_OVER_MS), clearInterval);
    // A gateway without requests just exits, which also lets its successor go on.
    await answerWithin(closed, REVIEW_MS, () => handOver?.());
    await closed;
    this.#ended.abort();
    await Promise.all(this.#started.map((part) => part.stop?.()));
  }

  async #start({ claim, env, log, endPredecessor }: RoleHost): Promise<readonly object[]> {
    const node = initHome();
    const settings = gatewaySettings(env, node.gateway, claim.name);
    // Only a private gateway stops its predecessor first. A public gateway first takes over the public ports, so that
    // they never close.
    if (!settings.isPublic) await endPredecessor?.();
    // Register the gateway's service name, because other nodes identify a caller by the service in its certificate.
    setOwnService(claim.name, claim.instance);
    const stopping = this.#stopping.signal;
    const listeners = this.#listeners = new Listeners(settings, log, settings.isPublic ? endPredecessor : undefined);
    const view = new ClusterView(node, stopping);
    await view.follow();
    const services = await UserServices.of(view, this.roles, claim.name);
    const hosts = new AllowedHosts(
      { listed: settings.hosts, addresses: node.network.addresses ?? [], folder: dataDirectory(claim.name) },
      view,
      services,
    );
    void cedeNamesOnChange(hosts, view, stopping);
    const localServices = new LocalServices();
    const proxies = new ProxyWarning(log);
    const tokens = new TokenGrants(this.#ended.signal);
    const gateway: Gateway = {
      name: claim.name,
      env,
      view,
      services,
      routes: new Hono<RouteEnv>(),
      listeners,
      requests: new RequestCounter(
        (name) => services.names.has(name) || (view.feed.state.sites ?? []).some(({ service }) => service === name),
        new FailingSites(() => view.state.instances),
      ),
      settings,
      stopping,
      gateAt: ({ host }) =>
        new Gate({
          hosts,
          tokens,
          localServices,
          proxies,
          origins: settings.origins,
          needsToken: settings.tokens || !isLoopback(host),
          opensSites: DEV_VARIABLE in process.env && isLoopback(host),
        }),
      log,
    };
    limitConnections(gateway);
    for (const start of GATEWAY_PARTS) this.#started.push(await start(gateway) ?? {});
    await listeners.takeOver();
    listeners.assertAny();
    const own = {
      status: () => statusOf(gateway, proxies),
      findings: async () => [
        ...listeners.findings,
        ...proxies.findings,
        ...await gateway.requests.failing.findings(() => view.agent?.discover()),
      ],
    };
    return [own, ...this.#started.flatMap(({ methods }) => methods ?? [])];
  }
}

async function cedeNamesOnChange(hosts: AllowedHosts, view: ClusterView, stopping: AbortSignal): Promise<void> {
  while (!stopping.aborted) {
    hosts.cedeNames();
    await view.changed.after(view.changed.count, stopping);
  }
}

function statusOf({ listeners, settings, gateAt }: Gateway, proxies: ProxyWarning): Status {
  const at = (name: ListenerName): string | null => {
    const address = listeners.addressOf(name);
    return address === undefined ? null : formatAddress(address.host, address.port);
  };
  return {
    http: at("http"),
    consul: at("consul"),
    dns: at("dns"),
    sitesNeedToken: settings.http !== false && gateAt(settings.http).guardsSites,
    warnings: [...listeners.warnings, ...proxies.warnings],
  };
}
