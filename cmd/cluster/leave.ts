import { CellError } from "../../lib/base/mod.ts";
import { shortNodeId } from "../../lib/service/agent_api/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand, type Program } from "../command/command.ts";
import { keptOrWarn } from "../data/kept_or_warn.ts";
import { handOverEvents } from "../events/departing_node.ts";
import { onlyAuthorityWarnings, onlyDataWarnings } from "../node/absence_warnings.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { decommissionRole } from "../../lib/deploy/rollout/mod.ts";
import { printJson } from "../terminal/stdout.ts";

const RETURN_ADVICE = "Waiting events are delivered after `cell join`";

/** `cell leave` */
export function command(program: Program): AnyCommand {
  return createCommand("leave", {
    description: "Leave the cluster and turn this node's network off. Its services keep running for " +
      "callers on this machine. Another node takes over its waiting events, delayed events and dead letters.",
    examples: [
      ["cell leave", "before a machine is switched off for long"],
      ["cell join", "come back, without a token"],
      ["cell members remove NODE", "revoke a node's membership for good"],
    ],
    notes: "A machine that is only restarted need not leave: it rejoins by itself.",
  })
    .option("--json", "print { node, cluster, wasMember }")
    .action(async ({ json }) => {
      await using agent = await connectToAgent();
      const { cluster, node, nodeId, network, state, problem } = await agent.cluster();
      if (!network && state !== "failed") {
        if (json) await printJson({ node, cluster, wasMember: false });
        return say(problem ?? `node ${node} is in no cluster with others: its network is off`);
      }
      const kept = await keptOrWarn(agent);
      const owned = kept.find(({ copies, holders }) =>
        copies && holders.some((one) => one.nodeId === nodeId && one.up > 0)
      );
      if (owned !== undefined) {
        throw new CellError(
          "FAILED_PRECONDITION",
          `leaving the cluster: ${node} owns the data of ${owned.name}, which cannot run outside the cluster. ` +
            `First: cell drain ${node}, or cell stop ${owned.name}`,
        );
      }
      for (const { name } of program.roles) await decommissionRole(program, agent, name, undefined);
      const eventProblem = await handOverEvents(agent, node);
      const eventWarnings = eventProblem === undefined ? [] : [`${eventProblem}. ${RETURN_ADVICE}`];
      const warnings = [
        ...eventWarnings,
        ...onlyDataWarnings(kept, nodeId),
        ...await onlyAuthorityWarnings(agent, nodeId),
      ];
      await agent.leave();
      if (json) await printJson({ node, cluster, wasMember: true });
      say(`node ${node} has left cluster ${shortNodeId(cluster)}; \`cell join\` brings it back`);
      warn(warnings);
    });
}
