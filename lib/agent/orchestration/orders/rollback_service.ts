import type { FleetApi, KeepAnswer, KeptRelease } from "../../../service/agent_api/mod.ts";
import { CellError } from "../../../base/mod.ts";
import type { Fleet } from "../../../fleet/mod.ts";
import { historyOf, type LocalServices, rollBack } from "../../services/mod.ts";
import { deployedByHand } from "./takeover.ts";

/**
 * Handles `releases`, `rollback` and `undoRelease` for a node's own services, and forwards other rollbacks to the
 * cluster.
 */
export class RollbackService implements Pick<FleetApi, "releases" | "rollback" | "undoRelease"> {
  readonly overrides = ["rollback", "undoRelease"];

  constructor(
    private readonly local: LocalServices,
    private readonly fleet: Fleet,
    private readonly cluster: Pick<FleetApi, "rollback" | "undoRelease">,
  ) {}

  async releases(service: string): Promise<KeptRelease[]> {
    const stored = await deployedByHand(this.local, this.fleet, service);
    return (stored === undefined ? [] : historyOf(stored)).map((release) => ({
      number: release.number,
      id: String(release.number),
      species: release.species,
      package: release.package,
      createdAt: new Date(release.createdAtMs),
      again: release.marks.again ?? null,
    }));
  }

  async rollback(service: string, to?: number): Promise<KeepAnswer> {
    const isByHand = await deployedByHand(this.local, this.fleet, service) !== undefined;
    return await (isByHand ? rollBack(this.local, service, to) : this.cluster.rollback(service, to));
  }

  async undoRelease(service: string, sha256: string): Promise<KeepAnswer> {
    const stored = await deployedByHand(this.local, this.fleet, service);
    const newest = stored?.releases.at(-1) ?? this.fleet.current(service);
    if (newest?.package !== sha256) {
      throw new CellError("ABORTED", `undoing the deploy of ${service}: another release has taken its place`);
    }
    return await (stored ? rollBack(this.local, service, undefined, true) : this.cluster.undoRelease(service, sha256));
  }
}
