import type { FleetApi, KeepAnswer, KeptRelease } from "../../../service/agent_api/mod.ts";
import type { Fleet } from "../../../fleet/mod.ts";
import { historyOf, type LocalServices, rollBack } from "../../services/mod.ts";
import { deployedByHand } from "./takeover.ts";

/** Handles `releases` and `rollback` for services that are not kept, and forwards other rollbacks to the cluster. */
export class RollbackService implements Pick<FleetApi, "releases" | "rollback"> {
  readonly overrides = ["rollback"];

  constructor(
    private readonly local: LocalServices,
    private readonly fleet: Fleet,
    private readonly cluster: Pick<FleetApi, "rollback">,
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
}
