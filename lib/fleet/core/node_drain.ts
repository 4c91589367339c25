import { areMutualManagers } from "./copy_placement.ts";
import { hasAttachedCopy } from "./data_placement.ts";
import type { FleetState } from "./fleet_state.ts";
import type { NodeSpec } from "./record_types.ts";
import { unfitOf } from "./service_status_report.ts";
import { type MemberNode, obeys, unfitness } from "./fleet_membership.ts";
import { desiredStateOf } from "./service_planner.ts";
import { SILENCE_MS_MAX } from "./rollout_waves.ts";
import { dataText, leaveDataText, refusal, stoppedText, unfitError } from "./change_refusals.ts";

/** Checks that the services with placement can leave this node, for `cell drain`. The caller publishes the record. */
export class NodeDrain {
  constructor(private readonly core: FleetState) {}

  /**
   * Returns this node's spec, marked as drained. Throws FAILED_PRECONDITION if one of its services can run on no other
   * node, or would leave its data behind without `leavesData`. `dataFile` returns a service's data file on this node.
   */
  begin(dataFile: (service: string) => string | null, leavesData: boolean): NodeSpec {
    const { self } = this.core;
    const held = this.held();
    this.#assertDrainable(held);
    const staying = held.find((service) => {
      const plan = this.core.plan(service);
      return plan?.dataNode?.id === self.id && hasAttachedCopy(plan.reports.get(self.id)!.status);
    });
    if (staying !== undefined) {
      const advice = "Deploy it with [cell.data], or use cell move --leave-data";
      throw refusal(`draining ${self.name}: ${staying} has lost [cell.data], and waits for its files here. ${advice}`);
    }
    const withData = leavesData
      ? []
      : held.filter((service) => this.core.plan(service)?.copies === undefined && dataFile(service) !== null);
    if (withData.length > 0) {
      const reasons = withData.map((service) => `${service}: ${dataText(service, self, dataFile(service))}.`);
      throw refusal(`draining ${self.name}: ${reasons.join("\n")} ${leaveDataText(this.core, withData, [self])}`);
    }
    return { ...self.spec!, isDrained: true };
  }

  /** The services that the cluster has placed on this node, sorted. A pinned service stays through a drain. */
  held(): string[] {
    const { records, self } = this.core;
    return this.core.keptNames().filter((service) =>
      records.table.get("holding", service, self.id)?.body.isHeld &&
      !desiredStateOf(service, records)?.size.pinned.length
    ).sort();
  }

  /** Throws FAILED_PRECONDITION if one of these services cannot leave this node, which is drained already. */
  assertMoving(services: readonly string[]): void {
    this.#assertDrainable(services);
    for (const service of services) {
      const { service: { holders, problems }, isSettled } = this.core.report(this.core.plan(service)!);
      const isStuck = holders.some(({ state, replacedInMs }) =>
        state === "missing" ? (replacedInMs ?? Infinity) > SILENCE_MS_MAX : state === "skipped" || state === "failed"
      );
      if (!isSettled || !isStuck) continue;
      const advice = "It goes on here until the others are up. cell drain --undo ends the drain";
      throw refusal(`draining ${this.core.self.name}: ${service}: ${problems.join("; ")}. ${advice}`);
    }
  }

  /** Throws FAILED_PRECONDITION for the first of these services that no other node can take. */
  #assertDrainable(services: readonly string[]): void {
    const { context, self, records } = this.core;
    for (const service of services) {
      const desired = desiredStateOf(service, records);
      if (desired === undefined || desired.code.releases.length === 0) continue;
      const nonManager = desired.authors.find((author) => !obeys(self, author));
      if (nonManager !== undefined) {
        throw refusal(
          `draining ${self.name}: ${service} was last changed on ${nonManager.name}, which is no manager of it`,
        );
      }
      const others = new Map([...context.membership].filter(([id]) => id !== self.id));
      const unfit = unfitOf(desired, { ...context, membership: others });
      if (unfit.length === others.size) {
        throw unfitError(`draining ${self.name}: no other node has room for ${service}`, unfit);
      }
      const { copies, size, authors } = this.core.plan(service)!;
      const mayTakeOver = (node: MemberNode): boolean =>
        node !== self && node.isLive && areMutualManagers(node, self) &&
        unfitness(node, size.where, authors) === undefined;
      if (copies !== undefined && !(size.isStopped ? copies.candidates : [...others.values()]).some(mayTakeOver)) {
        const why = size.isStopped
          ? stoppedText(service)
          : "no node that fits both manages this node and is managed by it";
        throw refusal(`draining ${self.name}: ${service}: ${why}`);
      }
    }
  }
}
