import type { MemberStatus } from "../../../lib/store/client/mod.ts";
import { type AnyCommand, createSubcommand, type Program } from "../../command/command.ts";
import { stdoutStyle } from "../../terminal/color.ts";
import { withStore } from "../kv/open_store.ts";
import { printJson, printLines } from "../../terminal/stdout.ts";
import { type ItemColumn, itemTable } from "../../terminal/table.ts";
import { stdoutWidth } from "../../terminal/tty.ts";
import { membersWithNodes } from "./resolve_member.ts";

const COLUMNS: readonly ItemColumn<MemberStatus>[] = [
  { title: "MEMBER", align: "left", cell: ({ member }) => member },
  { title: "ROLE", align: "left", cell: ({ role }, style) => role === "leader" ? style.bold(role) : role },
  { title: "STATE", align: "left", cell: (one, { green, red }) => one.is_reachable ? green("answers") : red("silent") },
  { title: "NODE", align: "left", cell: ({ node }) => node ?? "-" },
  { title: "INSTANCE", align: "left", leftOut: 2, cell: ({ instance }) => instance ?? "-" },
  { title: "LOG", align: "right", leftOut: 1, cell: ({ log_index }) => String(log_index ?? "-") },
];

/** `cell consensus members` */
export function membersCommand(program: Program): AnyCommand {
  return createSubcommand("members", "list the members", {
    description: "List the members of the store. A learner has no vote: it is catching up.",
    examples: [
      ["cell consensus members", "a line for each"],
      ["cell deploy consensus -i 3", "have three: on as many nodes if there are others"],
      ["cell rm consensus --on pi", "end the member on a node"],
    ],
    notes: "LOG: the entries of the log that a member has confirmed to the present leader.",
  })
    .option("--json", "print an array of objects")
    .action(async ({ json }) => {
      await withStore(program, async (store) => {
        const members = await membersWithNodes(store);
        if (json) return await printJson(members);
        await printLines(itemTable(COLUMNS, members, stdoutStyle(), stdoutWidth()));
      });
    });
}
