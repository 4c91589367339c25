import type { SpeciesApi, SpeciesUse } from "../../../service/agent_api/mod.ts";
import { notStartedError, SECOND, sum } from "../../../base/mod.ts";
import type { Cluster } from "../../../cluster/mod.ts";
import { type Fleet, type Plan, runningSpeciesOf } from "../../../fleet/mod.ts";
import { assertStageReaches } from "../../../service/mod.ts";
import type { LocalServices } from "../../services/mod.ts";
import type { SpeciesMonitor } from "./species_monitor.ts";

/** The maximum number of nodes that are asked to wake a species. */
const WAKES_MAX = 3;
/** How long an instance that was woken on another node may take to be in the catalog. */
const ARRIVAL_MS_MAX = 5 * SECOND;

/**
 * Starts the sleeping instances of a service's old species (earlier API versions) on demand, and reports who calls
 * them.
 */
export class SpeciesService implements SpeciesApi {
  constructor(
    private readonly local: LocalServices,
    private readonly cluster: Cluster,
    private readonly fleet: Fleet,
    private readonly monitor: SpeciesMonitor,
    private readonly heldBack: ReadonlySet<string>,
  ) {
    cluster.answer({
      wakeSpecies: (_caller, service, species) => this.wakeHere(service, species),
      serviceCalls: (_caller, service) => monitor.callsOf(service),
    });
  }

  async speciesUse(service: string): Promise<SpeciesUse[]> {
    const { view } = await this.fleet.opened(`asking for the species of ${service}`);
    const { releases, reports } = view.services.require(service);
    const holders = [...reports.values()].filter(({ node, status }) => node.isLive && status.isHeld);
    const answers = await Promise.all(holders.map(({ node }) => this.monitor.callsOn(node.id, service)));
    const timeOf = (agoMs: number): Date => new Date(Date.now() - agoMs);
    const watchedMs = answers.flatMap((answer) => answer?.watchedMs ?? []);
    const isComplete = watchedMs.length === answers.length && answers.length > 0;
    return runningSpeciesOf(releases).map(({ species, number }, index) => {
      const parts = answers.flatMap((answer) => answer?.species.find((one) => one.species === species) ?? []);
      const calls = parts.flatMap(({ callers }) => callers).sort((one, other) => one.agoMs - other.agoMs);
      return {
        species,
        release: number,
        isNewest: index === 0,
        up: sum(parts.map(({ up }) => up)),
        callers: [...Map.groupBy(calls, (call) => call.service)]
          .map(([caller, [last]]) => ({ service: caller, lastCallAt: timeOf(last!.agoMs) })),
        watchedSince: isComplete ? timeOf(Math.min(...watchedMs)) : null,
      };
    });
  }

  async activateSpecies(service: string, species: string): Promise<boolean> {
    assertStageReaches(service);
    const plan = (await this.fleet.informed())?.view.plan(service);
    const kept = [plan?.releases ?? [], ...plan?.trial === undefined ? [] : [plan.releases.slice(1)]];
    if (!kept.flatMap(runningSpeciesOf).some((release) => release.species === species) || plan!.size.isStopped) {
      return false;
    }
    if (await this.wakeHere(service, species) || this.#runsElsewhere(service, species)) return true;
    if (await this.#wakeElsewhere(plan!, species)) return true;
    const message = `the species ${species} of ${service} does not start on any node now. See cell status --all`;
    throw notStartedError("UNAVAILABLE", message);
  }

  /** Wakes a species on this node. Returns false if the node lacks the species or its start fails. */
  async wakeHere(service: string, species: string): Promise<boolean> {
    const { supervisor } = this.local;
    await this.fleet.until(() => !this.heldBack.has(service));
    const number = supervisor.deployed.get(service)?.releases.find((one) => one.species === species)?.number;
    if (number === undefined || this.heldBack.has(service)) return false;
    supervisor.apply(supervisor.core.demandRelease(service, number, supervisor.now()));
    const has = (...states: string[]): boolean =>
      supervisor.core.instancesOf(service).some(({ release, state }) => release === number && states.includes(state));
    await supervisor.followers.until(service, () => has("up", "degraded") || !has("starting"));
    return has("up", "degraded");
  }

  async #wakeElsewhere({ service, reports }: Plan, species: string): Promise<boolean> {
    const { remoteNodes } = this.cluster.network ?? {};
    // A suspected node is left out: the call would wait for it while another one could answer.
    const holders = remoteNodes?.living().filter((node) => reports.get(node)?.status.isHeld) ?? [];
    for (const node of holders.slice(0, WAKES_MAX)) {
      const isUp = await Promise.try(() => remoteNodes!.agentOf(node).wakeSpecies(service, species)).catch(() => false);
      if (isUp && await this.#arrives(service, species)) return true;
    }
    return false;
  }

  async #arrives(service: string, species: string): Promise<boolean> {
    const signal = AbortSignal.any([this.fleet.ended, AbortSignal.timeout(ARRIVAL_MS_MAX)]);
    for await (const _ of this.cluster.overview.watch(service, signal)) {
      if (this.#runsElsewhere(service, species)) return true;
    }
    return false;
  }

  #runsElsewhere(service: string, species: string): boolean {
    const instances = this.cluster.network?.remoteNodes.instances(service) ?? [];
    return instances.some((instance) => instance.species === species && !instance.isSilent);
  }
}
