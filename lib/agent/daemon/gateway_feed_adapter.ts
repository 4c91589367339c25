import { CellError } from "../../base/mod.ts";
import type { Cluster } from "../../cluster/mod.ts";
import type { FeedSource } from "../../gateway/feed/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import type { GatewayFeedApi, GatewayReport, GatewayUpdate } from "../../service/agent_api/mod.ts";
import type { FleetWiring } from "../orchestration/mod.ts";
import type { LocalServices } from "../services/mod.ts";
import type { DelegationAdapter } from "./delegation_adapter.ts";
import type { DomainsAdapter } from "./domains_adapter.ts";

/** The parts of the agent that a gateway's state comes from. */
export interface GatewayFeedAdapterOptions {
  readonly local: LocalServices;
  readonly cluster: Cluster;
  readonly kept: FleetWiring;
  readonly domains: DomainsAdapter;
  readonly delegation: DelegationAdapter;
}

/** Connects `lib/gateway/feed` with this agent. The first gateway loads it. */
export class GatewayFeedAdapter implements GatewayFeedApi {
  #streams = new AbortController();

  constructor(private readonly options: GatewayFeedAdapterOptions) {}

  async *feedGateway(reports: AsyncIterable<GatewayReport>): AsyncGenerator<GatewayUpdate, void, void> {
    const { local, cluster: { overview }, kept: { sites, fleet }, domains, delegation } = this.options;
    const ending = new AbortController();
    const ended = AbortSignal.any([currentCall()!.signal, this.#streams.signal, ending.signal]);
    const { gatewayUpdates } = await import("../../gateway/feed/mod.ts");
    const source: FeedSource = {
      members: () => overview.members(),
      discover: () => overview.instances(undefined),
      watch: () => overview.watch(undefined, ended),
      services: async () => local.statuses(),
      sites: () => this.#unlessEnding(sites.sites()),
      rules: () => sites.rules(),
      ports: () => this.#unlessEnding(fleet.loaded().then(() => sites.publicPorts())),
      certificates: (gateway, loaded) => this.#unlessEnding(domains.certificatesFor(gateway, loaded, ended)),
      zone: (report) => delegation.zoneFor(report, ended),
      changes: [sites.changed, domains.changed, delegation.changed],
    };
    try {
      yield* gatewayUpdates(source, reports, ended);
    } finally {
      ending.abort();
    }
  }

  /** Ends the open streams, and each new one until `allowStreams`. */
  endStreams(): void {
    this.#streams.abort();
  }

  allowStreams(): void {
    this.#streams = new AbortController();
  }

  /** An agent that is ending has dropped the sites of other nodes, which its gateway must go on serving. */
  async #unlessEnding<T>(reading: Promise<T>): Promise<T> {
    const value = await reading;
    if (this.options.local.isEnding) throw new CellError("UNAVAILABLE", "the agent is ending");
    return value;
  }
}
