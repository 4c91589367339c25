import type { KeepAnswer, KeepRequest, ScalingChange } from "../agent_api/mod.ts";
import { CellError, SECOND } from "../base/mod.ts";
import type { Change, CodeRecord, Release, Sizing } from "./core/mod.ts";
import type { Fleet } from "./fleet.ts";
import type { FleetSession } from "./fleet_session.ts";
import { assertReplicas, sizingOf, withinBounds } from "./keep_request.ts";
import { type RuleCheck, withFixedNumber, withFreeNumber, withRules } from "./kept_scaling.ts";
import { readRepair } from "./read_repair.ts";
import type { CargoSeam, DeploySeam, LeaseSeam, Shipment } from "./seams.ts";

/** How long old and new run side by side on each node where nobody says. */
const OBSERVE_MS_DEFAULT = 2 * SECOND;

/** The surroundings of a `FleetEditor`. */
export interface EditorOptions {
  readonly fleet: Fleet;
  readonly deploys: DeploySeam;
  readonly cargo: CargoSeam;
  readonly leases: LeaseSeam;
}

/**
 * Makes the changes that commands ask for. Changes of one service come one after the other. Each is checked, its package is
 * brought to other nodes, and its records are on the disk before the caller or any node hears of it.
 */
export class FleetEditor {
  readonly #turns = new Map<string, Promise<unknown>>();

  constructor(private readonly options: EditorOptions) {}

  /** See `FleetApi.keep`. */
  async keep(request: KeepRequest): Promise<KeepAnswer> {
    const { service, package: sha256 } = request;
    const { deploys, cargo, leases } = this.options;
    const species = await deploys.inspect(request);
    const check = await deploys.ruleCheck(service, sha256);
    return await this.#inTurn(service, async (session) => {
      const { changes, core } = session;
      const before = changes.current(service);
      const asked = sizingOf(request, before?.size.keep);
      const sizingNow = () =>
        withRules(withinBounds(service, changes.sizing(service, asked), asked.keep !== undefined), request, check);
      const sizing = sizingNow();
      changes.assertRoom(service, sizing);
      if (sizing.keep === "exactly-one" && before?.size.keep !== sizing.keep) await leases.assertPossible(service);
      const [current] = before?.releases ?? [];
      // A release that runs nowhere and fails has no callers that another one could break.
      const holders = before && core.report(before).service.holders;
      const isDown = holders?.every(({ state, up }) => state === "failed" && up === 0) && holders.length > 0;
      if (!request.force && !isDown) await deploys.assertCompatible(request, current);
      const env = request.env ?? (current === undefined ? deploys.environmentOf(service) : undefined);
      const shipment = { service, package: sha256, settings: current?.settings, where: sizing.where };
      const settings = await cargo.prepare(shipment, { env, current: current?.settings });
      this.#assertStill(session, service, current);
      const resized = changes.resize(service, sizingNow());
      const code = core.records.table.get("code", service);
      if (current?.package === sha256 && current.settings === settings && core.records.canTravel(code!)) {
        await session.commit(service, resized);
        return answerOf(service, current, resized.length === 0 ? "unchanged" : "configured");
      }
      const next = changes.release(
        service,
        { package: sha256, species, settings },
        request.observeMs ?? OBSERVE_MS_DEFAULT,
      );
      return await commitRelease(session, service, resized, next, current === undefined ? "created" : "swapping");
    });
  }

  /** See `FleetApi.rollback`. */
  rollback(service: string, to: number | undefined): Promise<KeepAnswer> {
    return this.#inTurn(service, async (session) => {
      const { changes } = session;
      const { releases: [current], size: { where } } = changes.require(service);
      const earlier = changes.earlier(service, to);
      const shipment = { service, package: earlier.package, settings: earlier.settings, where };
      const settings = await this.options.cargo.prepare(shipment, { env: undefined, current: current?.settings });
      this.#assertStill(session, service, current);
      return await commitRelease(session, service, [], changes.rollback(service, earlier, settings), "swapping");
    });
  }

  /** Rolls the current code out with other settings, which `seal` makes of the current ones. Throws NOT_FOUND. */
  amend(service: string, seal: (current: Shipment) => Promise<string | undefined>): Promise<KeepAnswer> {
    return this.#inTurn(service, async (session) => {
      const { changes } = session;
      const { releases: [current], size } = changes.require(service);
      if (current === undefined) {
        throw new CellError("FAILED_PRECONDITION", `${service} has no release: deploy one first`);
      }
      changes.assertRoom(service, size);
      const settings = await seal({ service, package: current.package, settings: current.settings, where: size.where });
      this.#assertStill(session, service, current);
      if (settings === current.settings) return answerOf(service, current, "unchanged");
      const code = changes.release(service, { ...current, settings }, OBSERVE_MS_DEFAULT);
      return await commitRelease(session, service, [], code, "swapping");
    });
  }

  /** Changes the size of a kept service. Throws NOT_FOUND. */
  resize(service: string, change: (before: Sizing) => Partial<Sizing>): Promise<void> {
    return this.#edit(service, ({ changes }) => {
      const { size } = changes.require(service);
      return changes.resize(service, { ...size, ...change(size) });
    });
  }

  /** Fixes the number of replicas, and ends a stop. */
  scale(service: string, count: number): Promise<void> {
    assertReplicas(service, count, 0);
    return this.resize(service, (before) => {
      if (before.keep !== "exactly-one") {
        return withinBounds(service, { ...withFixedNumber(before, count), isStopped: false }, true);
      }
      if (count === 1) return { isStopped: false };
      const advice = `cell stop ${service} ends it; cell deploy FILE --keep COUNT gives the promise up`;
      throw new CellError("FAILED_PRECONDITION", `scaling ${service}: it is kept as exactly-one. ${advice}`);
    });
  }

  /** Lets the load decide the number again, with other bounds and rules. */
  free(service: string, change: ScalingChange, check: RuleCheck): Promise<void> {
    return this.resize(service, (before) => {
      if (typeof before.keep === "number") return withinBounds(service, withFreeNumber(before, change, check), false);
      throw new CellError("FAILED_PRECONDITION", `scaling ${service} by its load: it is kept as ${before.keep}`);
    });
  }

  remove(service: string): Promise<void> {
    return this.#edit(service, ({ changes }) => changes.remove(service));
  }

  /** `from` and `to` are ids. */
  move(service: string, from: string, to: string, leavesData: boolean): Promise<void> {
    const move = (session: FleetSession) =>
      session.commit(service, session.changes.move(service, from, to, leavesData));
    return this.#inTurn(service, move, from);
  }

  #edit(service: string, change: (session: FleetSession) => Change): Promise<void> {
    return this.#inTurn(service, (session) => session.commit(service, change(session)));
  }

  #inTurn<T>(service: string, work: (session: FleetSession) => Promise<T>, source?: string): Promise<T> {
    const open = () => this.options.fleet.opened(`changing ${service}`);
    const begin = async () => {
      await readRepair((await open()).core, service, source);
      return await work(await open());
    };
    const turn = (this.#turns.get(service) ?? Promise.resolve()).then(begin);
    const done: Promise<unknown> = turn.catch(() => {}).then(() =>
      this.#turns.get(service) === done && this.#turns.delete(service)
    );
    this.#turns.set(service, done);
    return turn;
  }

  /** The settings were sealed on top of `current`. A release that has come since may have a secret that they lack. */
  #assertStill(session: FleetSession, service: string, current: Release | undefined): void {
    const isSame = session.changes.current(service)?.releases[0]?.id === current?.id;
    if (isSame && session === this.options.fleet.session) return;
    throw new CellError(
      "ABORTED",
      `changing ${service}: it was changed elsewhere meanwhile. Nothing was done; try again`,
      {
        retryable: true,
      },
    );
  }
}

async function commitRelease(
  session: FleetSession,
  service: string,
  resized: Change,
  code: CodeRecord,
  action: KeepAnswer["action"],
): Promise<KeepAnswer> {
  await session.commit(service, [...resized, code]);
  return answerOf(service, code.releases[0]!, action);
}

function answerOf(service: string, { id, number, species, again }: Release, action: KeepAnswer["action"]): KeepAnswer {
  return { service, release: number, id, species, action, again: again === 0 ? null : again };
}
