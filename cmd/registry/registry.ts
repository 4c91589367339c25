import { type AnyCommand, createCommand, HELP_WIDTH } from "../command/command.ts";
import { aliveCommand } from "./alive.ts";
import { installCommand } from "./install.ts";
import { keyCommand } from "./key.ts";
import { publishCommand } from "./publish.ts";
import { searchCommand } from "./search.ts";
import { serveCommand } from "./serve.ts";
import { trustCommand } from "./trust.ts";
import { verifyCommand } from "./verify.ts";
import { vouchCommand } from "./vouch.ts";
import { withdrawCommand } from "./withdraw.ts";

/** `cell registry` */
export function command(): AnyCommand {
  return createCommand("registry", {
    description: "Publish services as signed packages, and install those of authors whom you trust. Packages are " +
      "kept in git, and come from a node that has them.",
    examples: [
      ["cell registry publish ./exchange -m URL", "sign a release, push it to git"],
      ["cell registry trust alice KEY -m URL", "on another machine"],
      ["cell registry install exchange", "it sleeps until it is called"],
    ],
  })
    .configureHelp({ helpWidth: HELP_WIDTH, subcommandTerm: (action) => action.name() })
    .helpCommand(false)
    .addCommand(publishCommand())
    .addCommand(verifyCommand())
    .addCommand(withdrawCommand())
    .addCommand(vouchCommand())
    .addCommand(aliveCommand())
    .addCommand(keyCommand())
    .addCommand(trustCommand())
    .addCommand(searchCommand())
    .addCommand(installCommand())
    .addCommand(serveCommand());
}
