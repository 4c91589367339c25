import { counted, onNode, onOption, UsageError } from "../../lib/base/mod.ts";
import { boundsText, warnOfFiles } from "../../lib/deploy/consequences/mod.ts";
import { decommissionRole, onNodesText } from "../../lib/deploy/rollout/mod.ts";
import { STOPPED_NOTE } from "../../lib/service/agent_api/mod.ts";
import {
  type AgentClient,
  connectToAgent,
  connectToServiceAgent,
  sayingWhere,
} from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand, type Program } from "../command/command.ts";
import { printingContext } from "../deploy_output/print_event.ts";
import { ON_NODE } from "../options/on_node_option.ts";
import { parseInstances } from "../options/parse_count.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { changeInstances } from "./change_service.ts";
import { scalingLines } from "./scaling_explanation.ts";

/** `cell scale` */
export function command(program: Program): AnyCommand {
  return createCommand("scale", {
    description: "Change how many instances of a deployed service run. The least busy ones end " +
      "first. Calls get 15 minutes to end, and streams get drain_timeout (8 s).",
    examples: [
      ["cell scale hello 5", "returns when five answer"],
      ["cell scale hello 0", "none; the next call starts one"],
      ["cell scale hello --auto", "follows its targets in cell.toml again"],
      ["cell scale hello --why", "the load, the target, the last decisions"],
    ],
    notes: "The count is that of all nodes together, or with --on that of one node.",
  })
    .argument("<service>", "a deployed service", parseDeployedName)
    .argument("[count]", "how many instances; it ends scaling by load", parseInstances)
    .option("--auto", "let the load decide the number again")
    .option("--why", "explain the number")
    .option("--json", "print { service, wanted, ... }; with --why the gauges too")
    .option("-d, --detach", "do not wait until it is done")
    .option("--on <node>", ON_NODE)
    .action(async (service, count, { auto, why, json, detach, on }) => {
      const asked = [count !== undefined, auto, why].filter(Boolean).length;
      if (asked === 0) {
        throw new UsageError(
          "missing required argument 'count'. Write `cell scale <service> <count>`, --auto or --why",
        );
      }
      if (asked > 1) throw new UsageError("a count, --auto and --why exclude each other: give one of them");
      if (count === undefined) return await (why ? explain(service, on, json) : free(service, on, json));
      await scale(program, service, count, on, detach);
      if (json) await printJson({ service, wanted: count });
    });
}

async function scale(
  program: Program,
  service: string,
  count: number,
  on: string | undefined,
  detach: true | undefined,
): Promise<void> {
  await using target = await connectToServiceAgent(service, on);
  const { agent, kept } = target;
  // Scaling to zero only stops a role. Its instances will return, so they are not decommissioned.
  if (kept === null && count > 0) await decommissionRole(program, agent, service, on, count);
  await changeInstances(target, { service, change: count, on, detach });
  if (kept?.keep === "every-node") {
    warn([`${service} no longer runs on every node; cell deploy FILE --keep every-node brings that back`]);
  }
  await warnOfFiles(printingContext(agent), service, kept);
  const after = kept === null || detach || on !== undefined ? null : await agent.kept(service);
  const where = after === null ? onNode(on) : onNodesText(after, on);
  say(`${service}: ${counted(count, "instance")}${detach ? " wanted" : ""}${where}`);
  await tellIfFixed(agent, service, on);
}

async function explain(service: string, on: string | undefined, isJson: boolean | undefined): Promise<void> {
  await using agent = await connectToAgent({ node: on });
  const report = await sayingWhere(service, on, () => agent.scaling(service));
  await (isJson ? printJson(report) : printLines(scalingLines(report, stdoutStyle(), new Date())));
}

async function free(service: string, on: string | undefined, isJson: boolean | undefined): Promise<void> {
  await using agent = await connectToAgent({ node: on });
  await sayingWhere(service, on, () => agent.scaleByLoad(service));
  const report = await agent.scaling(service);
  if (isJson) await printJson(report);
  say(`${service} follows its load${onNode(on)}: ${boundsText(report)}`);
  if (report.notes.includes(STOPPED_NOTE)) say(`It stays stopped. To start it: cell restart ${service}${onOption(on)}`);
}

/** Tells the user if the replica count no longer follows the load. */
async function tellIfFixed(agent: AgentClient, service: string, on: string | undefined): Promise<void> {
  const report = await agent.scaling(service).catch(() => undefined);
  if (report?.mode === "fixed") {
    say(`The number is fixed. To follow the load again: cell scale ${service} --auto${onOption(on)}`);
  }
}
