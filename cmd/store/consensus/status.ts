import { formatSize } from "../../../lib/base/mod.ts";
import type { StoreStatus } from "../../../lib/store/client/mod.ts";
import { type AnyCommand, createSubcommand, type Program } from "../../command/command.ts";
import { stdoutStyle, type Style } from "../../terminal/color.ts";
import { withStore } from "../kv/open_store.ts";
import { say } from "../../terminal/stderr.ts";
import { printJson, printLines } from "../../terminal/stdout.ts";

/** `cell consensus status` */
export function statusCommand(program: Program): AnyCommand {
  return createSubcommand("status", "show the state of the store", {
    description: "Show the store as its nearest member sees it, and what is wrong with it.",
    examples: [
      ["cell consensus status", "size, revision, leader"],
      ["cell consensus status --json | jq .warnings", "for a monitor: [] when all is well"],
    ],
  })
    .option("--json", "print one object")
    .action(async ({ json }) => {
      await withStore(program, async (store) => {
        const status = await store.ask("status");
        if (json) return await printJson(status);
        await printLines(statusLines(status, stdoutStyle()));
        for (const warning of status.warnings) say(`warn: ${warning}`);
      });
    });
}

function statusLines(status: StoreStatus, style: Style): string[] {
  const { member, state, leader, term, revision, bytes, bytes_max, leases, commit_index, applied_index } = status;
  if (member === undefined) return [`state     ${style.yellow(state)}`];
  return [
    `member    ${member}, ${state}`,
    `leader    ${leader ?? style.red("none")}, term ${term}`,
    `revision  ${revision}`,
    `size      ${formatSize(bytes)} of ${formatSize(bytes_max)}, ${leases} ${leases === 1 ? "lease" : "leases"}`,
    `log       ${commit_index} entries decided, ${applied_index} applied here`,
  ];
}
