import { onNode } from "../../lib/base/mod.ts";
import { lateNodes } from "../../lib/deploy/rollout/mod.ts";
import { connectToServiceAgent } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { lateNote } from "../deploy_output/event_lines.ts";
import { assertAppOptions, orApp } from "../options/app_options.ts";
import { ON_NODE } from "../options/on_node_option.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { isAppOperand } from "../remote/app_operand.ts";
import { say } from "../terminal/stderr.ts";
import { changeInstances } from "./change_service.ts";
import { printJson } from "../terminal/stdout.ts";

/** `cell stop` */
export function command(): AnyCommand {
  return createCommand("stop", {
    description: "Let all instances of a deployed service finish their calls and end. It stays deployed, " +
      "but calls do not start it until `cell restart`, `cell scale` or `cell deploy`.",
    examples: [
      ["cell stop hello", "returns when the last instance has ended"],
      ["cell restart hello", "start it again"],
      ["cell scale hello 0", "no instances, but a call starts one"],
      ["cell rm hello", "stop it and remove it"],
    ],
    notes: "It stops on all its nodes, or with --on on one.",
  })
    .argument("<service>", "a deployed service, or . for this application", orApp(parseDeployedName))
    .option("-d, --detach", "do not wait until it is done")
    .option("--on <node>", ON_NODE)
    .option("--json", "print { services }")
    .action(async (service, { detach, on, json }, command) => {
      let services = [service];
      if (isAppOperand(service)) {
        assertAppOptions(command, ["detach"]);
        const { changeEachService } = await import("./app/each_service.ts");
        services = await changeEachService(service, { first: "callers", apply: (one) => stop(one, undefined, detach) });
      } else await stop(service, on, detach);
      if (json) await printJson({ services });
    });
}

async function stop(service: string, on: string | undefined, detach: true | undefined): Promise<void> {
  await using target = await connectToServiceAgent(service, on);
  const { agent, kept, only } = target;
  await changeInstances(target, { service, change: "stop", on, detach });
  const late = kept === null || detach ? [] : await lateNodes(agent, kept);
  const note = lateNote(late.filter((node) => only === undefined || node === only.node));
  say(`${service}: ${detach ? "stopping" : "stopped"}${onNode(on)}${note}`);
}
