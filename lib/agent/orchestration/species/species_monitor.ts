import { lstatSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { logFailure, MS, orElse } from "../../../base/mod.ts";
import type { Cluster } from "../../../cluster/mod.ts";
import { canaryOf, type CodeRecord, type Fleet, type Plan, runningSpeciesOf } from "../../../fleet/mod.ts";
import { formatInstanceId, home, NUCLEUS, runDirectory, socketFile } from "../../../host/home/mod.ts";
import { replaceFile } from "../../../host/sys/mod.ts";
import { outsideCalls } from "../../../rpc/mod.ts";
import type { KeptCanary, KeptSpecies } from "../../../rpc/routing/mod.ts";
import { canaryLink, KEPT_SPECIES_SUFFIX } from "../../../service/mod.ts";
import type { InstanceView } from "../../core/mod.ts";
import { statsOf } from "../../process/mod.ts";
import type { LocalServices } from "../../services/mod.ts";
import type { StandInSockets } from "./stand_in_sockets.ts";
import { type SpeciesCalls, SpeciesCallTable } from "./species_call_table.ts";

/** The polling interval. It is below the shortest `idle_after`, so an instance's callers are read before it exits. */
const POLL_MS = 500 * MS;
/** The maximum number of other nodes whose previous release a canary is compared with. */
const COMPARED_NODES_MAX = 32;

/** The calls of a service on one node. */
export interface ServiceCalls {
  /** How long the calls have been counted. */
  readonly watchedMs: number;
  readonly species: (SpeciesCalls & { readonly up: number })[];
}

interface Watch {
  /** The content of the service's file in the run directory. */
  text: string;
  hasCanary: boolean;
  readonly table: SpeciesCallTable;
  /**
   * For each other node, the first and the latest call counts of the previous release while `canary` has been running.
   */
  compared?: { readonly canary: string; readonly nodes: Map<string, [first: SpeciesCalls, last: SpeciesCalls]> };
}

/**
 * Watches the cluster's services that have old species or a canary. It publishes them to local callers, counts the
 * calls of each species, and gives a canary's trial the calls of other nodes to compare with. Other services cost
 * nothing.
 */
export class SpeciesMonitor {
  readonly #watches = new Map<string, Watch>();
  #isPolling = false;

  constructor(
    private readonly local: LocalServices,
    private readonly cluster: Cluster,
    private readonly fleet: Fleet,
    private readonly standIns: Pick<StandInSockets, "review">,
    private readonly log: (line: string) => void,
  ) {}

  /** Re-evaluates a service whose records or local releases have changed, or all services. */
  review(service?: string): void {
    const { view } = this.fleet;
    // Leave the published files unchanged while the agent starts or stops, so that callers keep their current routing.
    if (view === undefined) return;
    for (const name of service === undefined ? new Set([...view.names(), ...namesWithFile()]) : [service]) {
      logFailure(this.log, `warn: telling callers of the species of ${name}`, () => {
        const code = view.codeOf(name);
        const plan = code?.phase === "rolling" && code.canary !== undefined ? view.plan(name) : undefined;
        this.#publish(name, keptSpeciesOf(code, plan && keptCanaryOf(plan)));
      });
    }
    if (!this.#isPolling && this.#polled().length > 0) void outsideCalls(() => this.#poll());
  }

  /** Asks this node's instances for their calls. */
  async callsOf(service: string): Promise<ServiceCalls> {
    const table = this.#watches.get(service)?.table ?? new SpeciesCallTable(performance.now());
    await this.#sample(service, table, "all");
    const nowMs = performance.now();
    const serving = this.#serving(service);
    const stored = this.local.supervisor.deployed.get(service)?.releases ?? [];
    const species = [...new Set(stored.map((release) => release.species))].map((one) => (
      { ...table.of(one, nowMs), up: serving.filter((instance) => instance.species === one).length }
    ));
    return { watchedMs: nowMs - table.sinceMs, species };
  }

  /** As `callsOf`, of any node; undefined if it does not answer. */
  async callsOn(node: string, service: string): Promise<ServiceCalls | undefined> {
    if (node === this.fleet.view?.self.id) return await this.callsOf(service);
    return await Promise.try(() => this.cluster.network?.remoteNodes.agentOf(node).serviceCalls(service))
      .catch(() => undefined);
  }

  #publish(service: string, kept: KeptSpecies | undefined): void {
    const path = join(runDirectory(), service + KEPT_SPECIES_SUFFIX);
    const link = canaryLink(home(), service);
    if (kept?.canary === undefined) rmSync(link, { force: true });
    if (kept === undefined) {
      if (this.#watches.delete(service)) this.standIns.review(service);
      return rmSync(path, { force: true });
    }
    const watch = this.#watches.get(service) ??
      { text: "", hasCanary: false, table: new SpeciesCallTable(performance.now()) };
    this.#watches.set(service, watch);
    const text = JSON.stringify(kept);
    if (text !== watch.text) replaceFile(path, text);
    watch.text = text;
    watch.hasCanary = kept.canary !== undefined;
    if (watch.hasCanary && !lstatSync(link, { throwIfNoEntry: false })) symlinkSync(`${NUCLEUS}.sock`, link);
  }

  /**
   * Returns the services to poll: those deployed on this node, and those with a canary on any node. Only the nodes'
   * status reports show where a canary runs and when it ends.
   */
  #polled(): [string, Watch][] {
    const { deployed } = this.local.supervisor;
    return [...this.#watches].filter(([service, { hasCanary }]) => hasCanary || deployed.get(service) !== undefined);
  }

  async #poll(): Promise<void> {
    this.#isPolling = true;
    while (this.#polled().length > 0 && !this.fleet.ended.aborted) {
      for (const [service, { hasCanary }] of this.#polled()) {
        if (hasCanary) this.review(service);
        this.standIns.review(service);
      }
      await Promise.all(
        this.#polled().flatMap(([service, watch]) => [
          this.#sample(service, watch.table, "called"),
          this.#compare(service, watch),
        ]),
      );
      await new Promise((resolve) => setTimeout(resolve, POLL_MS).unref());
    }
    this.#isPolling = false;
  }

  /** Reads the call counters of a service's instances. "called" skips instances whose heartbeats show no new call. */
  async #sample(service: string, table: SpeciesCallTable, which: "all" | "called"): Promise<void> {
    const serving = this.#serving(service);
    table.keepOnly(serving.map(({ pid }) => pid!));
    const due = serving.filter(({ pid, load }) => which === "all" || (load?.calls ?? 0) > (table.callsOf(pid!) ?? -1));
    await Promise.all(due.map(async ({ id, pid, species }) => {
      // An instance may have ended meanwhile. Its counters are cumulative, so a later sample makes up for a lost one.
      const stats = await statsOf(socketFile(formatInstanceId(id))).catch(() => undefined);
      if (stats === undefined) return;
      table.add({ ...stats, pid: pid!, species, callers: stats.totals?.callers ?? [] }, performance.now());
    }));
  }

  /** Passes the previous release's call counts on other nodes to the trial of this node's canary. */
  async #compare(service: string, watch: Watch): Promise<void> {
    const { core, deployed } = this.local.supervisor;
    const { kept, canary } = deployed.get(service)?.releases.find(({ role }) => role === "candidate")?.marks ?? {};
    if (kept === undefined || canary === undefined) return;
    if (watch.compared?.canary !== kept.id) watch.compared = { canary: kept.id, nodes: new Map() };
    const { nodes } = watch.compared;
    const others = this.fleet.plan(service)?.reports.values().filter(({ node, status, isFresh }) =>
      isFresh && status.up > 0 && status.attempt?.release !== kept.id && node.id !== this.fleet.view?.self.id
    );
    await Promise.all([...others?.take(COMPARED_NODES_MAX) ?? []].map(async ({ node: { id } }) => {
      const last = (await this.callsOn(id, service))?.species.find(({ species }) => species === canary.species);
      const [first = last] = nodes.get(id) ?? [];
      // A node's counts reset when its agent restarts.
      if (last !== undefined) nodes.set(id, [first!.calls <= last.calls ? first! : last, last]);
    }));
    const total = (count: "calls" | "errors"): number =>
      nodes.values().reduce((sum, [first, last]) => sum + Math.max(last[count] - first[count], 0), 0);
    core.setCallsElsewhere(service, { calls: total("calls"), errors: total("errors") });
  }

  #serving(service: string): InstanceView[] {
    return this.local.supervisor.core.instancesOf(service).filter(({ state }) =>
      state === "up" || state === "degraded"
    );
  }
}

/**
 * Returns the species and canary to publish; undefined for one species without a canary. During a roll-out, both
 * releases count.
 */
function keptSpeciesOf(code: CodeRecord | undefined, canary: KeptCanary | undefined): KeptSpecies | undefined {
  const { releases = [], phase } = code ?? {};
  const lists = [releases, ...phase === "rolling" ? [releases.slice(1)] : []].map(runningSpeciesOf);
  const distinct = (some: readonly { species: string }[]): string[] => [...new Set(some.map((one) => one.species))];
  const species = distinct(lists.filter(({ length }) => length > 1).flat());
  if (species.length === 0) return canary && { species, canary };
  return { species, newest: distinct(lists.flatMap((list) => list.slice(0, 1))), canary };
}

function keptCanaryOf(plan: Plan): KeptCanary | undefined {
  const canary = canaryOf(plan);
  if (canary === undefined) return undefined;
  const { share, release, replaces } = canary;
  const host = plan.reports.values().find(({ isFresh, status: { attempt } }) =>
    isFresh && attempt?.release === release.id && attempt.state === "starting"
  );
  const numbers = { release: release.number, replacedRelease: replaces.number };
  return { share, species: release.species, replaces: replaces.species, ...numbers, node: host?.node.id };
}

function namesWithFile(): string[] {
  return orElse(() => readdirSync(runDirectory()), []).filter((name) => name.endsWith(KEPT_SPECIES_SUFFIX))
    .map((name) => name.slice(0, -KEPT_SPECIES_SUFFIX.length));
}
