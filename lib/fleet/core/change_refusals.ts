/** The errors and phrases with which a deploy, a move and a drain are refused. */
import type { UnfitNode } from "../../service/agent_api/mod.ts";
import { type CellError, notStartedError } from "../../base/mod.ts";
import type { MemberNode } from "./fleet_membership.ts";
import type { FleetState } from "./fleet_state.ts";
import { reportsOf } from "./service_plan.ts";

/** The result of searching a service's folders, by node id: the path of a data file, or null. A silent node is absent. */
export type FoundFiles = ReadonlyMap<string, string | null>;

/** Says why a service without `[cell.data]` may not leave `node`, and the two ways on. `file` is one of its files. */
export function dataText(service: string, node: MemberNode, file: string | null | undefined): string {
  const example = file ? `, such as ${JSON.stringify(file)}` : "";
  return `it has files in data/${service} on ${node.name}${example}, and data stays on its node. In cell.toml, add ` +
    "[cell.data] to run one instance with copies on other nodes, or list the files that may be lost in [cell] disposable";
}

/** Says why the data of a stopped service cannot move. */
export function stoppedText(service: string): string {
  return `it is stopped, and its data is copied only while it runs. cell scale ${service} 1 starts it`;
}

/** Says what `--leave-data` does with services that leave the nodes `left`. */
export function leaveDataText(core: FleetState, services: readonly string[], left: readonly MemberNode[]): string {
  const names = services.flatMap((service) => [...reportsOf(service, core.context).values()])
    .filter(({ node, status }) => status.hasData && !left.includes(node)).map(({ node }) => node.name);
  const nodes = [...new Set(names)].sort().join(" or ");
  const exception = nodes === "" ? "" : `. If it goes to ${nodes}, it uses the other files there`;
  return `--leave-data starts it without them${exception}`;
}

/** The FAILED_PRECONDITION of a command that has changed nothing. */
export function refusal(message: string): CellError {
  return notStartedError("FAILED_PRECONDITION", message);
}

/** A refusal that lists why each node cannot run a service. `far` is an absent node that would fit. */
export function unfitError(headline: string, unfit: readonly UnfitNode[], far?: string): CellError {
  const advice = far === undefined
    ? ""
    : `\nIf no link leads to ${far}, first run cell bundle export --for ${far} FILE. Then deploy again, and export again.`;
  const lines = unfit.map(({ node, reason }) => `\n  ${node} ${reason}`).join("");
  return notStartedError(
    "FAILED_PRECONDITION",
    `${headline}${lines === "" ? ". It is the only node" : `:${lines}`}${advice}`,
    {
      data: { unfit },
    },
  );
}
