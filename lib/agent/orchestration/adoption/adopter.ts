/**
 * Hands the cluster the services that a node still has as its own: those of 0.4.0, and those that it brought from
 * another cluster. Their instances keep running, because `OrderExecutor` finds that they run the cluster's release.
 */
import {
  CellError,
  conditionFor,
  nameList,
  SECOND,
  toCellError,
  unmetCondition,
  UPGRADING_LABEL,
} from "../../../base/mod.ts";
import type { Cluster } from "../../../cluster/mod.ts";
import { type DesiredStateEditor, type Fleet, isPinned, isPinnedTo, type MemberNode } from "../../../fleet/mod.ts";
import { NUCLEUS } from "../../../host/home/mod.ts";
import { DEV_VARIABLE } from "../../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../../service/findings/mod.ts";
import type { StoredService } from "../../../state/mod.ts";
import type { LocalServices } from "../../services/mod.ts";
import type { FleetArtifacts } from "../orders/fleet_artifacts.ts";
import { hasKeptActive } from "../orders/takeover.ts";
import type { HandedSettings, TakeoverSettings } from "../secrets/takeover_settings.ts";
import { adoptionOf, isAdoptable } from "./local_deployment.ts";

/** A node of 0.4.0 would report that no node fits a pinned service, and a failed upgrade goes back to that version. */
const KNOWS_PINS = [conditionFor("0.5.0"), `${UPGRADING_LABEL}!=1`];
/** The pause between attempts while a service waits for a node, a trial or an upgrade. */
const RETRY_MS = 1 * SECOND;
/** The pause before the nodes of a service that differs are asked again. */
const CONFLICT_RETRY_MS = 10 * SECOND;

/** The dependencies of an `Adopter`. */
export interface AdopterOptions {
  readonly local: LocalServices;
  readonly cluster: Cluster;
  readonly fleet: Fleet;
  readonly editor: DesiredStateEditor;
  readonly artifacts: FleetArtifacts;
  readonly takeover: TakeoverSettings;
  /** See `heldBackOf`. */
  readonly heldBack: ReadonlySet<string>;
  log(line: string): void;
}

/** Adopts this node's services as soon as that is safe, and reports those that it cannot. */
export class Adopter {
  /** Why a service stays this node's own, and when to try again. */
  readonly #obstacles = new Map<string, { readonly text: string; readonly retryAtMs: number }>();
  /** The services whose own releases replace the cluster's. */
  readonly #newer = new Set<string>();
  #timer: Timer | undefined;
  /** Whether the upgrade that has started this agent may still be rolled back. */
  isUpgrading = false;

  constructor(private readonly options: AdopterOptions) {}

  /** Whether this node can pin services: it belongs to a cluster, if only of one, and all its nodes are upgraded. */
  canPin(): boolean {
    // `cell dev` swaps its services in place, and leaves no records.
    if (DEV_VARIABLE in process.env || ["left", "removed"].includes(this.options.cluster.condition.state)) return false;
    return !this.isUpgrading && this.#earlierNodes() === "";
  }

  /** Keeps `isUpgrading` up to date. An upgrade over ssh unlocks between its steps, so its end has to be seen twice. */
  async followUpgrade(isLocked: () => Promise<boolean>, wasLocked = false): Promise<void> {
    const isLockedNow = await isLocked().catch(() => this.isUpgrading);
    if (this.isUpgrading) this.options.fleet.requestReconcile(NUCLEUS);
    this.isUpgrading = isLockedNow || wasLocked;
    if (this.isUpgrading) setTimeout(() => void this.followUpgrade(isLocked, isLockedNow), RETRY_MS).unref();
  }

  /** Has the cluster take this node's own releases of a service in place of its older ones. */
  preferOwn(service: string): void {
    this.#newer.add(service);
    this.review();
  }

  /** Looks for services to adopt. Call it when one may have become this node's own. */
  review(): void {
    this.#timer ??= setTimeout(() => void this.#round(), 0).unref();
  }

  findings(): KnownFinding[] {
    const earlier = this.#earlierNodes();
    if (earlier === "" || this.#waiting().length === 0) {
      return [...this.#obstacles].map(([service, { text }]) => ({ code: "not-adopted", service, text }));
    }
    const advice = "Run cell upgrade. For a node that is gone for good: cell members remove NODE";
    return [{ code: "not-adopted", text: `the adoption of services waits for the upgrade of ${earlier}. ${advice}` }];
  }

  #earlierNodes(): string {
    const nodes = this.options.fleet.nodes().filter(({ spec, labels }) => spec && unmetCondition(KNOWS_PINS, labels));
    return nameList(nodes.map(({ name }) => name).sort());
  }

  async #round(): Promise<void> {
    const waiting = this.#waiting();
    for (const service of this.#obstacles.keys()) if (!waiting.includes(service)) this.#obstacles.delete(service);
    for (const service of this.#newer) if (!waiting.includes(service)) this.#newer.delete(service);
    for (const service of this.canPin() ? waiting : []) {
      if (performance.now() < (this.#obstacles.get(service)?.retryAtMs ?? 0)) continue;
      await this.#adopt(service).then(() => this.#obstacles.delete(service), (error) => this.#note(service, error));
    }
    const isDone = this.options.local.isEnding || DEV_VARIABLE in process.env || this.#waiting().length === 0;
    if (isDone) this.#obstacles.clear();
    this.#timer = isDone ? undefined : setTimeout(() => void this.#round(), RETRY_MS).unref();
  }

  /** The services that are this node's own, and those that are pinned to an id that it no longer has. */
  #waiting(): string[] {
    const { local: { supervisor, store }, heldBack } = this.options;
    return [...supervisor.deployed.all(), ...[...heldBack].flatMap((name) => store.service(name) ?? [])].filter(
      isAdoptable,
    )
      .filter((stored) => !hasKeptActive(stored) || this.#formerId(stored) !== undefined).map(({ name }) => name);
  }

  /** A machine gets a new id when it founds a cluster or joins again. Its services have to follow it. */
  #formerId(stored: StoredService): string | undefined {
    const { fleet, fleet: { view } } = this.options;
    const size = (hasKeptActive(stored) ? fleet.desiredState(stored.name) : view?.services.current(stored.name))?.size;
    if (view === undefined || size === undefined || isPinnedTo(size, view.self.id)) return undefined;
    const isFormer = (node: MemberNode | undefined): boolean =>
      node === undefined ? hasKeptActive(stored) : !node.isLive && node.name === view.self.name;
    return size.pinned.find(({ node }) => isFormer(view.node(node)))?.node;
  }

  async #adopt(service: string): Promise<void> {
    const { local, fleet, editor, artifacts, takeover, log } = this.options;
    const { view } = await fleet.opened(`adopting ${service}`);
    const stored = local.store.service(service);
    const formerId = stored && this.#formerId(stored);
    if (formerId !== undefined) return await editor.repin(service, formerId, view.self.id);
    const own = takeover.settingsOf(service);
    // Without any other node, this one may not know that the cluster has the name already.
    const absent = fleet.nodes().filter(({ isLive }) => !isLive);
    if (absent.length === fleet.nodes().length - 1) assertLive(absent);
    if (own?.instances === undefined || !this.canPin()) return;
    await view.syncService(service);
    const plan = view.plan(service);
    const isRecorded = plan !== undefined && plan.releases.length > 0;
    const isNewer = this.#newer.has(service) || plan?.candidates.length === 0;
    // The fleet takes the service over by itself.
    if (isRecorded && (!isPinned(plan.size) || (isPinnedTo(plan.size, view.self.id) && !isNewer))) return;
    const others = view.deployedElsewhere().filter((one) => one.service === service).map(({ node }) => node);
    const compared = isRecorded && !isNewer ? [...others, ...plan.candidates.slice(0, 1)] : others;
    const isForeign = isRecorded && view.services.current(service) === undefined;
    if (isForeign || !compared.every((node) => takeover.mayExchangeWith(node))) {
      const text = "another node has this name too, and the two do not manage each other. Deploy one with --name";
      throw new CellError("FAILED_PRECONDITION", text);
    }
    assertLive(compared);
    const theirs = await Promise.all(compared.map((node) => takeover.ask(node, service)));
    assertSame(service, own, compared, theirs);
    const nodes = [own, ...theirs].slice(0, others.length + 1).map((one) => one?.instances);
    // One node writes for all, and only when each is ready.
    if (others.some(({ id }) => id < view.self.id) || nodes.includes(undefined)) return;
    const pinned = [view.self, ...others].map(({ id }, index) => ({ node: id, ...nodes[index]! }));
    await local.withLock(service, async () => {
      const now = local.supervisor.deployed.get(service);
      if (now === undefined || !Bun.deepEquals(takeover.settingsOf(service), own)) return;
      await editor.adopt(service, pinned, () => adoptionOf(now, artifacts, local.sealed), isNewer);
      this.#newer.delete(service);
      log(`${service}: the cluster has adopted it`);
    });
  }

  #note(service: string, error: unknown): void {
    const { code, message, retryable } = toCellError(error);
    if (retryable || this.options.local.isEnding) return;
    if (this.#obstacles.get(service)?.text !== message) this.options.log(`warn: ${service}: ${message}`);
    const retryAtMs = code === "UNAVAILABLE" ? 0 : performance.now() + CONFLICT_RETRY_MS;
    this.#obstacles.set(service, { text: message, retryAtMs });
  }
}

function assertLive(nodes: readonly MemberNode[]): void {
  const names = nameList(nodes.filter(({ isLive }) => !isLive).map(({ name }) => name));
  if (names !== "") throw new CellError("UNAVAILABLE", `its adoption waits for ${names}`, { retryable: false });
}

/** Throws FAILED_PRECONDITION if another node runs something else under the service's name. */
function assertSame(
  service: string,
  own: HandedSettings,
  nodes: readonly MemberNode[],
  theirs: readonly (HandedSettings | undefined)[],
): void {
  const parts = [["packages", "code"], ["secrets", "secrets"], ["env", "variables"]] as const;
  for (const [part, words] of parts) {
    const names = nodes.filter((_, index) => theirs[index] && !Bun.deepEquals(theirs[index][part], own[part]))
      .map(({ name }) => name).sort();
    if (names.length === 0) continue;
    const found = `it has other ${words} on ${nameList(names)}, so the cluster cannot adopt it`;
    const advice = `Make them the same, or remove one: cell rm ${service} --on NODE`;
    throw new CellError("FAILED_PRECONDITION", `${found}. ${advice}`);
  }
}
