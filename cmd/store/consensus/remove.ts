import { type AnyCommand, createSubcommand, type Program } from "../../command/command.ts";
import { withStore } from "../kv/open_store.ts";
import { say } from "../../terminal/stderr.ts";
import { resolveMember } from "./resolve_member.ts";
import { removeMember } from "./remove_member.ts";
import { printJson } from "../../terminal/stdout.ts";

/** `cell consensus remove` */
export function removeCommand(program: Program): AnyCommand {
  return createSubcommand("remove", "forget a member that is gone for good", {
    description: "Remove a member whose machine will not come back, so that a majority needs one member less.",
    examples: [
      ["cell consensus remove 7848c1de.2.90", "its name is in cell consensus members"],
      ["cell consensus remove pi", "the only one on the node pi"],
      ["cell scale consensus 2", "ends and removes one that runs here"],
    ],
  })
    .argument("<member>", "its name, or that of its node")
    .option("--json", "print { member }")
    .action(async (name, { json }) => {
      await withStore(program, async (store) => {
        const member = await resolveMember(store, name);
        await removeMember(store, member);
        if (json) await printJson({ member });
        say(`${member} is removed`);
      });
    });
}
