import type { NodeStatus } from "../../lib/service/agent_api/mod.ts";
import { connectToAgent, keptAtOnce } from "../../lib/service/agent_client/mod.ts";
import { counted, nameList } from "../../lib/base/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { warnOfNetwork, withNetwork } from "../observe/network_status_notes.ts";
import { stderrStyle } from "../terminal/color.ts";
import { formatDuration } from "../options/duration.ts";
import { REGION, ZONE } from "../options/region_zone_options.ts";
import { startAgent } from "./start_agent.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";

/** `cell up` */
export function command(): AnyCommand {
  return createCommand("up", {
    description: "Start the agent of this home in the background and return when it answers. Services " +
      "that were deployed are started; those that run already are taken over as they are.",
    examples: [
      ["cell up", "prints node and pid, also if the agent already runs"],
      ["cell up --json", "{ node, pid, version, services, ... }"],
      ["cell logs nucleus -f", "what the agent does"],
    ],
    notes: "The agent does not start at boot. For that, run `cell setup` instead.",
  })
    .option("--region <region>", REGION)
    .option("--zone <zone>", ZONE)
    .option("--json", "print the agent's status")
    .action(async ({ json, ...location }) => {
      const { status, isNew } = await startAgent(location);
      await report(await withNetwork(status), isNew, json);
    });
}

async function report(status: NodeStatus, isNew: boolean, json: true | undefined): Promise<void> {
  if (json) await printJson(status);
  else sayUp(status, isNew);
  if (!json && isNew && status.services.length === 0) await sayWhatComes(status.node);
  warnOfNetwork(status);
}

function sayUp(status: NodeStatus, isNew: boolean): void {
  const { node, pid, version, uptimeMs, services } = status;
  const style = stderrStyle();
  const count = counted(services.length, "service");
  say(
    isNew
      ? `${style.bold(style.green("nucleus"))} is up: node ${node}, pid ${pid}, version ${version}, ${count}`
      : `nucleus is up already: node ${node}, pid ${pid}, version ${version}, for ${
        formatDuration(uptimeMs)
      }, ${count}`,
  );
}

/**
 * Prints the cluster's services that this node will help to run, or else an example deploy. An agent that has
 * just started lists no such service until it has heard from the other nodes.
 */
async function sayWhatComes(self: string): Promise<void> {
  await using agent = await connectToAgent();
  const kept = (await keptAtOnce(agent)).filter(({ isPinned, holders }) =>
    !isPinned || holders.some(({ node }) => node === self)
  ).map(({ name }) => name);
  if (kept.length > 0) say(`the cluster has ${nameList(kept)}; this node starts its share: cell status --all`);
  else say(stderrStyle().dim("Try: cell deploy hello.ts --instances 3"));
}
