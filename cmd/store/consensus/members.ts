import type { MemberStatus } from "../../../lib/store/client/mod.ts";
import { type AnyCommand, createSubcommand, type Program } from "../../command/command.ts";
import { stdoutStyle, type Style } from "../../terminal/color.ts";
import { withStore } from "../kv/open_store.ts";
import { printJson, printLines } from "../../terminal/stdout.ts";
import { type Column, titledTable } from "../../terminal/table.ts";
import { stdoutWidth } from "../../terminal/tty.ts";
import { membersWithNodes } from "./resolve_member.ts";

const COLUMNS: readonly Column[] = [
  { title: "MEMBER", align: "left" },
  { title: "ROLE", align: "left" },
  { title: "STATE", align: "left" },
  { title: "NODE", align: "left" },
  { title: "INSTANCE", align: "left", leftOut: 2 },
  { title: "LOG", align: "right", leftOut: 1 },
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
        const style = stdoutStyle();
        await printLines(titledTable(COLUMNS, members.map((member) => row(member, style)), style, stdoutWidth()));
      });
    });
}

function row({ member, role, is_reachable, node, instance, log_index }: MemberStatus, style: Style): string[] {
  return [
    member,
    role === "leader" ? style.bold(role) : role,
    is_reachable ? style.green("answers") : style.red("silent"),
    node ?? "-",
    instance ?? "-",
    log_index === undefined ? "-" : String(log_index),
  ];
}
