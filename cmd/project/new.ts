import { relative } from "node:path";
import { createApp, createService } from "../../lib/project/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { parseServiceName } from "../options/service_name.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { warnUntrustedFiles } from "./warn_untrusted_files.ts";

/** `cell new` */
export function command(): AnyCommand {
  return createCommand("new", {
    description: "Start a service: a file, a tsconfig.json and the declarations that make any editor check " +
      "its types. Nothing that exists is overwritten.",
    examples: [
      ["cell new hello", "hello/hello.ts and what it needs"],
      ["cell new billing --in .", "billing.ts in this folder"],
      ["cell new shop --app", "an application, for cell dev"],
    ],
  })
    .argument("<name>", "the name of the service or application", parseServiceName)
    .option("--in <folder>", "the folder (default: one with that name)")
    .option("--app", "a web page, a typed service with SQLite, and a test")
    .action(async (name, options) => {
      const here = process.cwd();
      const folder = options.in ?? name;
      const { file, created, kept, advice } = await (options.app ? createApp : createService)(name, folder);
      const shown = (path: string): string => relative(here, path) || path;
      for (const path of created) say(`created ${shown(path)}`);
      for (const path of kept) say(`kept    ${shown(path)}, which was there already`);
      if (advice !== undefined) warn([advice]);
      warnUntrustedFiles([file]);
      const steps = options.app
        ? appSteps(relative(here, folder))
        : [`cell run ${shown(file)} --watch`, `cell call ${name} greet name=World`];
      say(["\nNext:", ...steps].join("\n  "));
    });
}

function appSteps(folder: string): string[] {
  return [
    ...folder === "" ? [] : [`cd ${Bun.$.escape(folder)}`],
    "cell dev                           # runs it, and prints the page's URL",
    "cell test",
    "cell check .                       # the types, also between the services",
    "cell deploy . --remote USER@HOST   # or here: cell up && cell deploy .",
  ];
}
