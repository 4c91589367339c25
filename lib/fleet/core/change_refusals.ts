/** The errors and phrases with which a deploy, a move and a drain are refused. */
import type { UnfitNode } from "../../service/agent_api/mod.ts";
import { type CellError, notStartedError } from "../../base/mod.ts";
import type { MemberNode } from "./fleet_membership.ts";
import type { FleetState } from "./fleet_state.ts";
import { reportsOf } from "./service_plan.ts";

/** Why a service without `[cell.data]` may not leave its node. */
export const DATA_STAYS = "it has files in data/, and data stays on its node";

/** Says why the data of a stopped service cannot move. */
export function stoppedText(service: string): string {
  return `it is stopped, and its data is copied only while it runs. cell scale ${service} 1 starts it`;
}

/** Returns the message that explains why services may not leave the nodes `left`, and what `--leave-data` does. */
export function dataStaysText(core: FleetState, services: readonly string[], left: readonly MemberNode[]): string {
  const names = services.flatMap((service) => [...reportsOf(service, core.context).values()])
    .filter(({ node, status }) => status.hasData && !left.includes(node)).map(({ node }) => node.name);
  const nodes = [...new Set(names)].sort().join(" or ");
  const exception = nodes === "" ? "" : `. If it goes to ${nodes}, it uses the other files there`;
  return `${DATA_STAYS}. --leave-data starts it without them${exception}`;
}

/** The FAILED_PRECONDITION of a command that has changed nothing. */
export function refusal(message: string): CellError {
  return notStartedError("FAILED_PRECONDITION", message);
}

/** A refusal that lists why each node cannot run a service. */
export function unfitError(headline: string, unfit: readonly UnfitNode[]): CellError {
  const lines = unfit.map(({ node, reason }) => `\n  ${node} ${reason}`).join("");
  return notStartedError("FAILED_PRECONDITION", `${headline}${lines === "" ? ". It is the only node" : `:${lines}`}`, {
    data: { unfit },
  });
}
