import { holdsWithin, LEAVE_ANSWERS_MS, logFailure, Notifier, SECOND } from "../../base/mod.ts";
import type { Cluster } from "../../cluster/mod.ts";
import type { Fleet } from "../../fleet/mod.ts";
import { DELEGATED_NAME, DelegatedName, PUBLIC_ADDRESSES, publicAddressesOf } from "../../gateway/delegation/mod.ts";
import type { NodeSettings } from "../../host/home/mod.ts";
import { machineAddresses } from "../../net/udp/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { Delegation, DelegationApi, GatewayReport, PublicZone } from "../../service/agent_api/mod.ts";
import { hasPublicGateway, type LocalServices } from "../services/mod.ts";
import type { Part } from "./lifecycle.ts";

/** The parts of the agent that the delegated name needs. */
export interface DelegationAdapterOptions {
  readonly local: LocalServices;
  readonly cluster: Cluster;
  readonly fleet: Fleet;
  readonly settings: NodeSettings;
  log(line: string): void;
}

/** Connects `lib/gateway/delegation` with this agent's fleet and gateways. */
export class DelegationAdapter implements DelegationApi {
  /** Notifies when the zone may have changed. */
  readonly changed: Notifier = new Notifier();
  /** The hooks for the agent's start and stop. They stand apart, because `stop` is also a method of the agent. */
  readonly part: Part = { start: () => this.#begin(), stop: () => this.#leaveAnswers() };
  readonly #delegated: DelegatedName;
  readonly #attached = new WeakSet<AbortSignal>();
  #timer: Timer | undefined;

  constructor(private readonly options: DelegationAdapterOptions) {
    const { local, cluster, fleet, settings } = options;
    this.#delegated = new DelegatedName({
      view: () => fleet.ended.aborted ? undefined : fleet.view,
      nodes() {
        // The fleet's members do not follow suspicions, so those come from gossip.
        const silent = (cluster.network?.remoteNodes.instances("gateway") ?? []).filter(({ isSilent }) => isSilent);
        return fleet.nodes().map((node) => ({ ...node, isSuspect: silent.some(({ nodeId }) => nodeId === node.id) }));
      },
      isPublic: () => hasPublicGateway(local, settings),
      addresses: (listenHost) =>
        publicAddressesOf({
          listenHost,
          configured: settings.network.addresses ?? [],
          ofInterfaces: machineAddresses().map(({ address }) => address),
        }),
      steadyMs: () => performance.now(),
      wallMs: Date.now,
    });
  }

  /** The delegated name; undefined if there is none. */
  get name(): string | undefined {
    return this.#delegated.name;
  }

  /** The time that a stop of the node may take before its services drain. */
  get leaveMs(): number {
    return this.#delegated.isAwaited ? LEAVE_ANSWERS_MS : 0;
  }

  async delegation(): Promise<Delegation | null> {
    await this.options.fleet.loaded();
    return this.#delegated.status();
  }

  async setDelegation(name: string | null): Promise<void> {
    const { fleet } = this.options;
    const { view } = await fleet.opened(name === null ? "ending the delegation" : `delegating ${name}`);
    await view.syncApps();
    this.#delegated.set(name);
    await fleet.flushed();
    await view.syncApps();
  }

  /** Returns the zone of a public gateway, which counts as present until `gone` aborts. */
  async zoneFor(report: GatewayReport, gone: AbortSignal): Promise<PublicZone | null> {
    await this.options.fleet.loaded();
    gone.throwIfAborted();
    if (!this.#attached.has(gone)) {
      this.#attached.add(gone);
      gone.addEventListener("abort", () => this.#attempt(() => this.#delegated.detach(gone)));
    }
    return this.#delegated.zoneFor(gone, report);
  }

  #begin(): void {
    const reviewSoon = (): void => {
      this.#timer ??= outsideCalls(() =>
        setTimeout(() => {
          this.#timer = undefined;
          this.#attempt(() => this.#delegated.review());
        }).unref()
      );
    };
    const types = [DELEGATED_NAME.name, PUBLIC_ADDRESSES.name];
    this.options.fleet.subscribe({ onExtension: (type) => types.includes(type) && reviewSoon(), onSites: reviewSoon });
  }

  async #leaveAnswers(): Promise<void> {
    this.#attempt(() => this.#delegated.leave());
    if (!this.#delegated.isAwaited) return;
    this.options.log(`leaving the answers for ${this.name} before the public ports close`);
    await holdsWithin(LEAVE_ANSWERS_MS + 1 * SECOND, () => !this.#delegated.isAwaited);
    this.changed.notify();
  }

  #attempt(change: () => void): void {
    logFailure(this.options.log, "warn: recording the servers of the delegated name", change);
    this.changed.notify();
  }
}
