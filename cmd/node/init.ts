import { initHome, keysDirectory } from "../../lib/host/home/mod.ts";
import { runningAgent } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { REGION, sayUnread, ZONE } from "../options/region_zone_options.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";

/** `cell init` */
export function command(): AnyCommand {
  return createCommand("init", {
    description: "Create the home directory: private folders, node.toml with this node's name, and its keys. " +
      "Existing files stay unchanged. `cell up` does the same.",
    examples: [
      ["cell init", "~/.cell, the name made from the host's"],
      ["cell init --node-id pi-kitchen", "a name of your choice"],
      ["cell init --region eu --zone attic", "callers prefer near instances"],
      ["CELL_HOME=/var/lib/cell cell init", "another home"],
    ],
    notes: "A node's id is derived from its key. A new node is a cluster of its own until\n" +
      "`cell join` gives it a new key in another cluster.",
  })
    .option("--node-id <name>", "the node's name among others (letters, digits, . - _)")
    .option("--region <region>", REGION)
    .option("--zone <zone>", ZONE)
    .option("--json", "print { home, id, isNew, nodeId, cluster, region, ... }")
    .action(async ({ json, ...options }) => {
      const result = initHome(options);
      if (result.isMoved) sayUnread(result, await runningAgent() !== undefined);
      const { initIdentity, shortId } = await import("../../lib/net/identity/mod.ts");
      const { node } = await initIdentity(keysDirectory(), result.id, Date.now());
      const { nodeId, clusterId: cluster } = node;
      if (json) return await printJson({ ...result, nodeId, cluster });
      const { home, id, isNew } = result;
      const who = `node ${id} (${shortId(nodeId)}), cluster ${shortId(cluster)}`;
      say(isNew ? `${home} is ready: ${who}` : `${home} was ready before: ${who}`);
    });
}
