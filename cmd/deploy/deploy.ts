import { Option } from "@commander-js/extra-typings";
import { UsageError } from "../../lib/base/mod.ts";
import { INSTANCES_MAX } from "../../lib/host/home/mod.ts";
import { isAppFolder } from "../../lib/project/app/mod.ts";
import { CELL_KEYS } from "../../lib/project/package/mod.ts";
import { type AnyCommand, createCommand, type Program } from "../command/command.ts";
import { assertAppOptions } from "../options/app_options.ts";
import { addKeyOptions } from "../options/key_options.ts";
import { parseCount } from "../options/parse_count.ts";
import { addReleaseOptions, type ReleaseOptions } from "./deploy_options.ts";
import { deploySource } from "./deploy_source.ts";
import { assertKeepable, assertNoKeepOptions, type KeepOptions } from "./kept/keep_options.ts";
import { addRoleOptions, withRoleVariables } from "../options/role_options.ts";
import { parseServiceName } from "../options/service_name.ts";
import type { Release, SourceTarget } from "./pipeline.ts";
import { remoteSession } from "../remote/current_session.ts";

interface DeployOptions extends ReleaseOptions, KeepOptions {
  name?: string;
  replicas?: number;
  leaveData?: true;
  prune?: true;
  breaking?: true;
}

const APP_OPTIONS = ["prune", "breaking", "force", "observe", "leave-data", "dry-run", "json"];

/** `cell deploy` */
export function command({ roles }: Program): AnyCommand {
  const deploy = createCommand("deploy", {
    description: "Pack a file or a folder, and keep it running as a service. " +
      "A service that is already deployed gets a new release, which takes over without losing a call, or is rolled back.",
    examples: [
      ["cell deploy .", "all services of an application"],
      ["cell deploy hello.ts -i 3", "returns when three answer"],
      ["cell deploy shop/ --min 0 --idle 5m", "a folder; sleeps when nobody calls"],
      ["cell deploy hello.ts --on pi-kitchen", "built here, runs there"],
      ["cell deploy hello.ts --keep 3 --where disk=ssd", "three, whichever node is lost"],
      ["cell deploy probe.ts --keep every-node", "also on nodes that join later"],
      ["cell deploy hello.ts --canary 5%", "try a release on a few calls first"],
    ],
    notes: "With --keep the cluster places the replicas, replaces lost ones, and rolls each\n" +
      "release out node by node; later commands for the name mean the cluster, on any\n" +
      "node (`cell help guide kept-services`). Passwords belong in `cell secret`.",
  })
    .argument("<path>")
    .option("-n, --name <name>", "the service's name (default: the file's)", parseServiceName);
  for (const role of roles) addRoleOptions(deploy, role, "hidden");
  return addKeyOptions(addReleaseOptions(deploy), CELL_KEYS.cluster)
    .option("--leave-data", "let --where move the service away from its files in data/")
    .option("--breaking", "allow changes that break only the application's callers")
    .addOption(new Option("--replicas <count>").argParser(parseReplicas).hideHelp())
    .option("--prune", "remove the services that have left the application")
    .action(async (path: string, { name, ...given }: DeployOptions) => {
      if (isAppFolder(path)) {
        assertAppOptions(deploy, APP_OPTIONS, "Write settings into a service's cell.toml, or deploy its folder alone");
        return await (await import("./app/mod.ts")).deployApp(path, given);
      }
      const stray = (["prune", "breaking"] as const).find((option) => given[option]);
      if (stray) throw new UsageError(`--${stray} is for an application, and ${path} has no cell.toml with [app]`);
      const options: DeployOptions = withRoleVariables(given, path, roles);
      const counted = { ...options, ...options.replicas !== undefined && { instances: options.replicas } };
      assertKeepable(counted);
      const release = { mode: "deploy", source: deploySource(path, roles), name } as const;
      const remote = remoteSession();
      // Under `--remote`, deploy a role that has an `admit` hook by running the command on the server. The steps before
      // and after its deploy read the node's home directory.
      if (remote !== undefined && typeof release.source !== "string" && release.source.admit !== undefined) {
        if (options.envFile === undefined) return await remote.runOnServer();
        throw new UsageError(`--env-file: with --remote, give the variables of ${path} by --env`);
      }
      const { buildAndDeploy } = await import("./pipeline.ts");
      const { clusterTarget, isForCluster } = await import("./kept/cluster_target.ts");
      const target = await isForCluster(release, options)
        ? clusterTarget(release, counted)
        : await nodesOf(release, options);
      await buildAndDeploy(target, release, counted);
    });
}

/** Returns the deploy target of a service that the cluster does not keep: one node, or all nodes with `--spread`. */
async function nodesOf({ source, name }: Release, options: DeployOptions): Promise<SourceTarget> {
  const { spread, instances, on } = options;
  assertNoKeepOptions(options);
  if (options.leaveData) throw new UsageError("--leave-data is for a service that the cluster keeps");
  if (spread === undefined && options.replicas !== undefined) {
    throw new UsageError("--replicas: write --keep for the cluster, or --instances for one node");
  }
  const replicas = spread === undefined ? instances : replicasOf(options);
  const { admitRole, isSpreadByItself } = await import("./role_deploy_hooks.ts");
  const isNeededHere = await admitRole(source, name, options);
  if (spread === undefined && (on !== undefined || !await isSpreadByItself(source, instances))) {
    return (await import("./node_target.ts")).nodeTarget(options);
  }
  const { SpreadTarget } = await import("./spread_target.ts");
  return new SpreadTarget({ by: spread ?? "node", replicas: replicas!, isNeededHere }, options);
}

/**
 * Returns the replica count for `--spread`. Throws UsageError if it is missing, given twice, or combined with `--on`.
 */
function replicasOf({ replicas, instances, on }: DeployOptions): number {
  if (on !== undefined) throw new UsageError("--spread is over all nodes, --on is one: give one of them");
  if (replicas !== undefined && instances !== undefined) {
    throw new UsageError("--replicas and --instances say the same with --spread: give one of them");
  }
  const count = replicas ?? instances;
  if (count === undefined) throw new UsageError("--spread: how many? --keep 6 makes it six on all nodes together");
  if (count === 0) throw new UsageError("--spread: expected at least 1 replica");
  return count;
}

function parseReplicas(text: string): number {
  return parseCount(text, 1, INSTANCES_MAX);
}
