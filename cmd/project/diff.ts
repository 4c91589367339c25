import { counted } from "../../lib/base/mod.ts";
import { isFile } from "../../lib/project/mod.ts";
import { compareSchemas } from "../../lib/schema/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { EXIT } from "../command/exit_code.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { schemaChangeLine } from "../terminal/schema_change_line.ts";
import { readReference } from "./read_schema_reference.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { warnUntrustedFiles } from "./warn_untrusted_files.ts";

/** `cell diff` */
export function command(): AnyCommand {
  return createCommand("diff", {
    description: "Show what changed between two versions of a service, and which changes break callers.",
    examples: [
      ["cell diff hello hello.ts", "what deploying hello.ts would break"],
      ["cell diff old.ts new.ts", "two files"],
      ["cell diff hello.json hello --json", "a stored schema and a running service"],
    ],
    notes: "Exit code 1 if a change breaks callers of OLD. OLD and NEW are running services,\n" +
      ".ts files or schema documents (`cell describe NAME --json`).",
  })
    .argument("<old>", "the version that callers were written against")
    .argument("<new>", "the version that would replace it")
    .option("--json", "print { compatible, changes: [{ path, compatible, message }] }")
    .action(async (oldReference, newReference, { json }) => {
      warnUntrustedFiles([oldReference, newReference].filter(isFile));
      const [before, after] = await Promise.all([readReference(oldReference), readReference(newReference)]);
      warn([before, after].flatMap(({ warnings = [] }) => warnings));
      const changes = compareSchemas(before.schema, after.schema);
      const breaking = changes.filter((change) => !change.compatible);
      if (json) await printJson({ compatible: breaking.length === 0, changes });
      else {
        await printLines(changes.map((change) => schemaChangeLine(change, stdoutStyle())));
        say(summary(changes.length, breaking.length));
      }
      if (breaking.length > 0) process.exitCode = EXIT.failed;
    });
}

function summary(changes: number, breaking: number): string {
  if (changes === 0) return "no changes: the species is the same, or only names and docs differ";
  const count = counted(changes, "change");
  return breaking === 0
    ? `${count}, all compatible`
    : `${count}, ${breaking} breaking: callers of the old version need a new build`;
}
