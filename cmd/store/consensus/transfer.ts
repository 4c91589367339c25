import { CellError } from "../../../lib/base/mod.ts";
import type { MemberStatus } from "../../../lib/store/client/mod.ts";
import { type AnyCommand, createSubcommand, type Program } from "../../command/command.ts";
import { withStore } from "../kv/open_store.ts";
import { say } from "../../terminal/stderr.ts";
import { resolveMember } from "./resolve_member.ts";
import { printJson } from "../../terminal/stdout.ts";

/** `cell consensus transfer` */
export function transferCommand(program: Program): AnyCommand {
  return createSubcommand("transfer", "make another member the leader", {
    description: "Hand leadership to another member, without waiting for an election.",
    examples: [
      ["cell consensus transfer", "to one that answers, before its machine restarts"],
      ["cell consensus transfer 7848c1de.2.90", "to this one: see cell consensus members"],
    ],
  })
    .argument("[member]", "the new leader: its name, or that of its node")
    .option("--json", "print { leader }")
    .action(async (name, { json }) => {
      await withStore(program, async (store) => {
        const to = name === undefined ? anotherVoter(await store.ask("members")) : await resolveMember(store, name);
        await store.ask("transfer", { to });
        if (json) await printJson({ leader: to });
        say(`${to} leads`);
      });
    });
}

function anotherVoter(members: readonly MemberStatus[]): string {
  const next = members.find(({ role, is_reachable }) => role === "voter" && is_reachable);
  if (next !== undefined) return next.member;
  throw new CellError("FAILED_PRECONDITION", "handing over leadership: no other member with a vote answers");
}
