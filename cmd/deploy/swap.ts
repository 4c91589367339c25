import { type AnyCommand, createCommand } from "../cli/command.ts";
import { addReleaseOptions, type ReleaseOptions } from "./deploy_options.ts";
import { parseDeployedName } from "../options/service_name.ts";

/** `cell swap` */
export function command(): AnyCommand {
  const swap = createCommand("swap", {
    description: "Replace a deployed service by a new version: it starts beside the old one, takes " +
      "over when it is healthy, and is rolled back when it fails. No call is lost that ends within drain_timeout (8 s).",
    examples: [
      ["cell swap hello hello.ts", "the new hello.ts"],
      ["cell swap hello new.ts --observe 30s", "watch its errors for longer"],
      ["cell swap hello new.ts --canary 5%", "try it on a few calls first"],
      ["cell swap hello v2.ts --parallel", "both species, each for its own"],
    ],
    notes: "A service that the cluster keeps is replaced on all nodes: on 1, then 2, 4, ...",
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
