import type { FleetApi, KeepAnswer, KeptRelease } from "../../../service/agent_api/mod.ts";
import { CellError } from "../../../base/mod.ts";
import type { DesiredStateEditor, Fleet } from "../../../fleet/mod.ts";
import { historyOf, type LocalServices, rollBack } from "../../services/mod.ts";
import { deployedByHand } from "./takeover.ts";

/** Answers the methods for rollbacks, of the cluster's services and of a node's own. */
export class RollbackService implements Pick<FleetApi, "releases" | "rollback" | "undoRelease"> {
  constructor(
    private readonly local: LocalServices,
    private readonly fleet: Fleet,
    private readonly editor: DesiredStateEditor,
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
    return await (isByHand ? rollBack(this.local, service, to) : this.editor.rollback(service, to));
  }

  async undoRelease(service: string, sha256: string): Promise<KeepAnswer> {
    const stored = await deployedByHand(this.local, this.fleet, service);
    const newest = stored?.releases.at(-1) ?? this.fleet.current(service);
    if (newest?.package !== sha256) {
      throw new CellError("ABORTED", `undoing the deploy of ${service}: another release has taken its place`);
    }
    return await (stored
      ? rollBack(this.local, service, undefined, true)
      : this.editor.rollback(service, undefined, { isExact: true }));
  }
}
