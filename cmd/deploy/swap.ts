import { type AnyCommand, createCommand } from "../command/command.ts";
import { addReleaseOptions, type ReleaseOptions } from "./deploy_options.ts";
import { parseDeployedName } from "../options/service_name.ts";

/** `cell swap` */
export function command(): AnyCommand {
  const swap = createCommand("swap", {
    description: "Another form of `cell deploy PATH --name SERVICE`. It refuses a service that is not deployed yet.",
    examples: [["cell swap hello new.ts", "as cell deploy new.ts --name hello"]],
  })
    .argument("<service>", "", parseDeployedName)
    .argument("<path>");
  return addReleaseOptions(swap).action(async (name: string, path: string, options: ReleaseOptions) => {
    const release = { mode: "swap", source: path, name } as const;
    const { buildAndDeploy } = await import("./pipeline.ts");
    const { clusterTarget, isForCluster } = await import("./kept/cluster_target.ts");
    const { nodeTarget } = await import("./node_target.ts");
    await buildAndDeploy(
      await isForCluster(release, options) ? clusterTarget(release, options) : nodeTarget(options),
      release,
      options,
    );
  });
}
