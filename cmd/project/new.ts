import { relative } from "node:path";
import { shellText, UsageError } from "../../lib/base/mod.ts";
import { createApp, type CreatedService, createEditorSettings, createService } from "../../lib/project/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { parseServiceName } from "../options/service_name.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { warnUntrustedFiles } from "./warn_untrusted_files.ts";
import { printJson } from "../terminal/stdout.ts";
import { filesOf } from "./source_files.ts";

const HERE = /^\.\/?$/;

/** `cell new` */
export function command(): AnyCommand {
  return createCommand("new", {
    description: "Start a service: a file, a tsconfig.json and the declarations that make any editor check " +
      "its types. Nothing that exists is overwritten.",
    examples: [
      ["cell new hello", "hello/hello.ts and what it needs"],
      ["cell new billing --in .", "billing.ts in this folder"],
      ["cell new shop --app", "an application, for cell dev"],
      ["cell new .", "only the editor's settings, for your own files"],
    ],
  })
    .argument(
      "<name>",
      "the name of the service or application, or .",
      (name) => HERE.test(name) ? "." : parseServiceName(name),
    )
    .option("--in <folder>", "the folder (default: one with that name)")
    .option("--app", "a web page, a typed service with SQLite, and a test")
    .option("--json", "print { file, created, kept }")
    .action(async (name, options) => {
      const here = process.cwd();
      const folder = options.in ?? name;
      const { file, created, kept, advice } = await create(name, folder, options.app);
      const shown = (path: string): string => relative(here, path) || path;
      for (const path of created) say(`created ${shown(path)}`);
      for (const path of kept) say(`kept    ${shown(path)}, which was there already`);
      if (advice !== undefined) warn([advice]);
      warnUntrustedFiles([file]);
      if (options.json) await printJson({ file, created, kept });
      const steps = name === "."
        ? ["cell check   # also declares the services for each other", "cell dev"]
        : options.app
        ? appSteps(relative(here, folder))
        : [`cell run ${shellText(shown(file))} --watch`, `cell call ${name} greet name=World`];
      say(["\nNext:", ...steps].join("\n  "));
    });
}

function create(name: string, folder: string, isApp: boolean | undefined): Promise<CreatedService> {
  if (name !== ".") return (isApp ? createApp : createService)(name, folder);
  if (isApp) throw new UsageError("an application needs a name. To make it in this folder: cell new NAME --app --in .");
  return createEditorSettings(folder, filesOf(folder)[0]!);
}

function appSteps(folder: string): string[] {
  return [
    ...folder === "" ? [] : [`cd ${shellText(folder)}`],
    "cell dev                           # runs it, and prints the page's URL",
    "cell test",
    "cell check .                       # the types, also between the services",
    "cell deploy . --remote USER@HOST   # or here: cell up && cell deploy .",
  ];
}
