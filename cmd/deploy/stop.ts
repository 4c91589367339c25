import { onNode } from "../../lib/base/mod.ts";
import { attribute, followProgress, meansCluster } from "../../lib/deploy/rollout/mod.ts";
import { connectToAgent, sayingWhere } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { printingContext } from "../deploy_output/print_event.ts";
import { assertAppOptions, orApp } from "../options/app_options.ts";
import { ON_NODE } from "../options/on_node_option.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { isAppOperand } from "../remote/app_operand.ts";
import { say } from "../terminal/stderr.ts";
import { stopKept } from "./kept/lifecycle_commands.ts";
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
    notes: "A service that the cluster keeps stops on all nodes.",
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
        services = await changeEachService(service, {
          first: "callers",
          apply: (one, node) => stop(one, node, detach),
        });
      } else await stop(service, on, detach);
      if (json) await printJson({ services });
    });
}

async function stop(service: string, on: string | undefined, detach: true | undefined): Promise<void> {
  await using agent = await connectToAgent({ node: on });
  if (await meansCluster(agent, service, on)) return await stopKept(agent, service, detach);
  await sayingWhere(service, on, () => agent.stop(service));
  await attribute(printingContext(agent), { service });
  if (!detach) await followProgress(printingContext(agent), service);
  say(`${service}: ${detach ? "stopping" : "stopped"}${onNode(on)}`);
}
