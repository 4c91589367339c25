import { counted, UsageError } from "../../lib/base/mod.ts";
import { expand, pinsFit, reportLines, verifyPins } from "../../lib/project/macros/mod.ts";
import { checkFiles } from "../../lib/project/mod.ts";
import type { Schema } from "../../lib/schema/mod.ts";
import { isAppFolder } from "../../lib/project/app/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { EXIT } from "../command/exit_code.ts";
import { mayHavePrefix } from "../options/configs_above.ts";
import { stderrStyle, stdoutStyle, type Style } from "../terminal/color.ts";
import { dependenciesToCheck } from "../registry/install_dependencies.ts";
import { problemLines } from "../terminal/problem_lines.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { warnUntrustedFiles } from "./warn_untrusted_files.ts";
import { filesOf, isUntypedService } from "./source_files.ts";

/** `cell check` */
export function command(): AnyCommand {
  return createCommand("check", {
    description: "Check that the exports of files can be serialized, that their types are right, and that " +
      'their calls fit the services they import from "cell:NAME" as these run now.',
    examples: [
      ["cell check hello.ts", "one file, and what it imports"],
      ["cell check", "an application, against its own sources"],
      ["cell check *.ts --offline", "against .cell/types as it is"],
      ["cell check shop.ts --json", "problems for a program"],
    ],
    notes: "Problems go to stdout as FILE:LINE:COLUMN, and exit with 1. The declarations of\n" +
      "the services are written to .cell/types, for editors and --offline.\n" +
      "Types with @expand that have changed are expanded anew, except with --offline.",
  })
    .argument("[files...]", "TypeScript files or folders (default: this folder)")
    .option("--offline", "do not ask running services; use what .cell/types has")
    .option("--json", "print { files, services, problems, warnings }")
    .action(async (given, { offline, json }) => {
      const paths = given.length === 0 ? ["."] : given;
      warnUntrustedFiles(paths);
      const app = paths.find(isAppFolder);
      if (app !== undefined && paths.length > 1) throw new UsageError(`${app} is an application: check it alone`);
      const hasOnlySettings = app === undefined && given.length === 0 && isUntypedService(".");
      const sources = hasOnlySettings ? [] : paths;
      const files = app === undefined ? sources.flatMap(filesOf) : paths;
      if (app === undefined && !offline && files.length > 0 && files.every(mayHavePrefix)) {
        await (await import("../options/source_prefix.ts")).enterPrefixOf(files[0]!);
      }
      const options = offline
        ? { offline, expand: verifyPins }
        : { dependenciesOf: dependenciesToCheck, undeployed, expand: expandStale };
      const report = app === undefined
        ? await checkFiles(files, options)
        : await (await import("../../lib/deploy/app/mod.ts")).checkApp(app, options);
      if (json) await printJson(report);
      else {
        warn(report.warnings);
        await printLines(report.problems.flatMap((problem) => problemLines(problem, stdoutStyle())));
        say(
          summary(report.problems.length, paths, [...new Set(report.services.map(({ name }) => name))], stderrStyle()),
        );
      }
      if (report.problems.length > 0) process.exitCode = EXIT.failed;
    });
}

async function undeployed(service: string, importer: string): Promise<Schema | undefined> {
  return await (await import("../../lib/deploy/app/mod.ts")).neighbourSchema(service, importer);
}

async function expandStale(files: readonly string[]): Promise<string[]> {
  if (pinsFit(files)) return [];
  const report = await expand(files, { isImplied: true });
  for (const line of reportLines(report)) say(line);
  return report.warnings;
}

function summary(problems: number, files: readonly string[], services: readonly string[], style: Style): string {
  const what = files.length === 1 ? files[0]! : `${files.length} files`;
  const against = services.length === 0 ? "" : `, checked against ${services.join(", ")}`;
  if (problems === 0) return `${style.green("ok")}: ${what}${against}`;
  return `${style.red(counted(problems, "problem"))} in ${what}${against}`;
}
