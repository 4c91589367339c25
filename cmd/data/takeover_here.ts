/** The part of `cell data takeover` that chooses no copy: for a service without `[cell.data]`, and after a restore. */
import { nameList, UsageError } from "../../lib/base/mod.ts";
import { attribute, settleKept } from "../../lib/deploy/rollout/mod.ts";
import type { NodeDataStatus } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent, requireKept } from "../../lib/service/agent_client/mod.ts";
import { asksForJson } from "../command/json_option.ts";
import { printingContext } from "../deploy_output/print_event.ts";
import { confirm } from "../terminal/confirm.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import type { Takeover } from "./takeover_copy.ts";

/** Starts a service with the files of this node. Returns false if the copies of `[cell.data]` still need a takeover. */
export async function takeOverHere(service: string, from: string | undefined, yes: true | undefined): Promise<boolean> {
  await using agent = await connectToAgent();
  // The survey of the copies reports a node that cannot read its own.
  const status = await agent.dataStatus(service).catch(() => undefined);
  if (!status?.isUncopied && !status?.isUnrestored) return false;
  const { node, role, isUncopied, isUnrestored } = status;
  if (isUncopied && from !== undefined && from !== node) {
    throw new UsageError(`${service} has no [cell.data], and so no copies. Run the command on ${from}`);
  }
  if (isUnrestored) {
    await confirm(`The restore has not brought all data of ${service} back. It will start WITHOUT THAT DATA.`, yes);
    await agent.acceptUnrestored(service);
    if (!isUncopied && role !== "owner") return false;
  }
  if (role !== "owner") {
    const { consequences, run } = await planMoveHere(agent, service, status);
    await confirm(consequences, yes);
    await run();
  } else say(`${service}: ${node} has the service`);
  if (asksForJson()) await printJson({ service, owner: node });
  return true;
}

/** Plans that a service without `[cell.data]` comes to the node of `agent`, whose `dataStatus` is given. */
export async function planMoveHere(
  agent: AgentClient,
  service: string,
  { node, role }: NodeDataStatus,
): Promise<Takeover> {
  const { holders } = await requireKept(agent, service);
  const lost = nameList(holders.filter((one) => one.node !== node).map((one) => one.node)) || "its former nodes";
  const lacksData = role !== "files" && holders.some(({ hasData }) => hasData);
  const files = role === "files" ? "with the files here" : lacksData ? "WITHOUT ITS DATA" : "";
  return {
    service,
    owner: node,
    hasCopies: false,
    lacksData,
    consequences: `${[service, "will leave", lost, "and run on", node, files].join(" ").trim()}.\n` +
      `It loses the conditions of --where that ${node} does not meet. Files that are only on ${lost} stay there.`,
    async run(): Promise<void> {
      await agent.takeOverData(service, 0, 0);
      await attribute(printingContext(agent), { service });
      await settleKept(printingContext(agent), service);
      say(`${service}: ${node} has the service`);
    },
  };
}
