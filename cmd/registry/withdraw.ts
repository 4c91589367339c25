import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { countWithin } from "../options/parse_count.ts";
import { parseServiceName } from "../options/service_name.ts";
import { mirrorOption } from "./mirror_option.ts";

/** `cell registry withdraw` */
export function withdrawCommand(): AnyCommand {
  return createSubcommand("withdraw", "take one of your releases back", {
    description: "Take a release back. Nobody gets it any more, except by a cell.lock that names it, and then with " +
      "a warning. Services that are installed go on running.",
    examples: [['cell registry withdraw exchange 3 --reason "rounds wrongly"', "callers get release 2 or a later one"]],
  })
    .argument("<service>", "a service that you have published", parseServiceName)
    .argument("<release>", "its number", countWithin(1, Number.MAX_SAFE_INTEGER))
    .option("--reason <text>", "for the warning")
    .addOption(mirrorOption("push here, beside the mirrors of earlier releases"))
    .option("--json", "print { authority, lines, mirrors }")
    .action(async (service, release, options) => {
      const { amend } = await import("./signed_history_update.ts");
      const registry = await import("../../lib/registry/mod.ts");
      await amend(
        `withdrawing ${service} ${release}`,
        options,
        (amendment) => registry.withdrawRelease(amendment, service, release, options.reason),
        () => `${service} ${release} is withdrawn`,
      );
    });
}
