import type { Extensions } from "./extensions.ts";
import type { MemberNode } from "./fleet_membership.ts";
import type { RecordSpreader } from "./record_spreader.ts";
import type { RecordStore } from "./record_store.ts";
import type { ChoiceContext, Plan } from "./service_plan.ts";
import type { ServiceStatusReport } from "./service_status_report.ts";

/** One node's copy of the fleet's state, on which commands and repairs work. `FleetCore` implements it. */
export interface FleetState {
  readonly records: RecordStore;
  readonly spreader: RecordSpreader;
  readonly extensions: Extensions;
  readonly membership: ReadonlyMap<string, MemberNode>;
  readonly self: MemberNode;
  readonly context: ChoiceContext;
  keptNames(): string[];
  plan(service: string): Plan | undefined;
  report(plan: Plan): ServiceStatusReport;
}
