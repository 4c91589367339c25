import { type AnyCommand, createCommand, type Program } from "../command/command.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { addReleaseOptions, type DeployFlags } from "./deploy_options.ts";

/** `cell swap` */
export function command(program: Program): AnyCommand {
  const swap = createCommand("swap", {
    description: "Another form of `cell deploy PATH --name SERVICE`. It refuses a service that is not deployed yet.",
    examples: [["cell swap hello new.ts", "as cell deploy new.ts --name hello"]],
  })
    .argument("<service>", "", parseDeployedName)
    .argument("<path>");
  addReleaseOptions(swap, "deploy even if callers of the old types break");
  return swap.action(async (name: string, path: string, options: DeployFlags) => {
    const release = { mode: "swap", source: path, name } as const;
    await (await import("./deploy_service.ts")).deployService(program, release, options);
  });
}
