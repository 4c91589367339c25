import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { mirrorOption } from "./mirror_option.ts";

/** `cell registry alive` */
export function aliveCommand(): AnyCommand {
  return createSubcommand("alive", "sign that your history is complete today", {
    description: "Sign a timestamp record, and push your history. Machines with [registry] max_age " +
      "refuse a history whose last record is old. A running agent does this weekly.",
    examples: [["cell registry alive --if-due", "from cron or CI, where no agent runs"]],
  })
    .option("--if-due", "sign only if the last record is about a week old")
    .addOption(mirrorOption("push here, beside the mirrors of earlier releases"))
    .option("--json", "print { authority, lines, mirrors }")
    .action(async (options) => {
      const { amend } = await import("./signed_history_update.ts");
      const registry = await import("../../lib/registry/mod.ts");
      await amend(
        "signing alive",
        options,
        (amendment) => registry.signAlive(amendment, options.ifDue === true),
        ({ history }) => `the history is complete as of ${history.lines.at(-1)!.record.time}`,
      );
    });
}
