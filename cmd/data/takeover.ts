import { UsageError } from "../../lib/base/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { asksForJson } from "../command/json_option.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { confirm } from "../terminal/confirm.ts";
import { printJson } from "../terminal/stdout.ts";
import { findGroup, takeOverGroup } from "./takeover_group.ts";
import { planCopyTakeover } from "./takeover_copy.ts";
import { takeOverHere } from "./takeover_here.ts";

/** `cell data takeover` */
export function takeoverCommand(): AnyCommand {
  return createSubcommand("takeover", "make the most recent copy the owner", {
    description: "Make the most recent reachable copy the owner of the data. " +
      "Use it when automatic failover is impossible, or too few copies are left for writes. It needs no store. " +
      "A service without [cell.data] comes to this node from its lost ones.",
    examples: [
      ["cell data takeover orders", "says what may be lost, and asks"],
      ["cell data takeover vps", "all that waits for this lost node"],
      ["cell data takeover .", "all that waits in this application"],
    ],
  })
    .argument("<service>", "a deployed service, a lost node, or . for this application")
    .option("--from <node>", "take the copy of this node")
    .option("--yes", "do not ask")
    .option("--json", "print { service, owner }; for several, { services, left }")
    .action(async (operand, { from, yes }) => {
      const group = await findGroup(operand);
      if (group !== undefined) {
        if (from !== undefined) throw new UsageError("--from is for a single service. Name the service");
        return await takeOverGroup(group, yes);
      }
      const service = parseDeployedName(operand);
      if (await takeOverHere(service, from, yes)) return;
      const { owner, consequences, run } = await planCopyTakeover(service, from);
      await confirm(consequences, yes);
      await run();
      if (asksForJson()) await printJson({ service, owner });
    });
}
