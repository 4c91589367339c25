import { statSync } from "node:fs";
import { CellError } from "../../lib/base/mod.ts";
import { expand, reportLines } from "../../lib/project/macros/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { stdoutStyle, type Style } from "../terminal/color.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { warnUntrustedFiles } from "./warn_untrusted_files.ts";

/** `cell expand` */
export function command(): AnyCommand {
  return createCommand("expand", {
    description: "Apply the macros that types name with @expand SERVICE.MACRO. A macro adds " +
      "properties to a type, or writes files from it.",
    examples: [
      ["cell expand shop.ts", "one file, and what it imports"],
      ["cell expand", "every file of the project"],
      ["cell expand --update", "take the answers of newer macros"],
    ],
    notes: "Commit the files, .cell/types/*.expand.d.ts and .cell/expand.lock. While they\n" +
      "fit the types, no macro is called. All files are written, or none.\n" +
      "A tag: /** @expand codegen.pydantic out=models/ */ export interface Order {}\n" +
      "Built in: codegen.c, .dataclass, .go, .java, .jsonschema, .pydantic, .rust",
  })
    .argument("[files...]", "TypeScript files")
    .option("--update", "call every macro again, and print the difference")
    .option("--force", "replace files that somebody wrote or changed")
    .option("--json", "print { files, expanded, written, removed, difference, warnings }")
    .action(async (files, { update = false, force = false, json }) => {
      const folder = files.find((file) => statSync(file, { throwIfNoEntry: false })?.isDirectory());
      if (folder !== undefined) {
        const advice = "Name files, or run `cell expand` without any in the project's folder";
        throw new CellError("INVALID_ARGUMENT", `expanding ${folder}: it is a folder. ${advice}`);
      }
      warnUntrustedFiles(files);
      const report = await expand(files, { update, force });
      if (json) return await printJson(report);
      warn(report.warnings);
      const lines = [...reportLines(report), ...report.difference.map((line) => colored(line, stdoutStyle()))];
      if (lines.length > 0) await printLines(lines);
      else if (files.length > 0) await printLines(files.map((file) => `${file}: nothing has changed`));
      else await printLines([report.files.length > 0 ? "nothing has changed" : "no file has an @expand tag"]);
    });
}

function colored(line: string, style: Style): string {
  return line.startsWith("+") ? style.green(line) : line.startsWith("-") ? style.red(line) : line;
}
