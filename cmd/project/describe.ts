import { CellError } from "../../lib/base/mod.ts";
import { isFile } from "../../lib/project/mod.ts";
import { describeSchema } from "../../lib/schema/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { stderrStyle, stdoutStyle } from "../terminal/color.ts";
import { readReference } from "./read_schema_reference.ts";
import { styleSignatures } from "../terminal/method_signature_style.ts";
import { say } from "../terminal/stderr.ts";
import { print, printJson } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { warnUntrustedFiles } from "./warn_untrusted_files.ts";

/** `cell describe` */
export function command(): AnyCommand {
  return createCommand("describe", {
    description: "Show the methods, types and docs of a running service, a TypeScript file or a schema.",
    examples: [
      ["cell describe hello", "a service that runs"],
      ["cell describe ./hello.ts", "a file, without running it"],
      ["cell describe hello --json > hello.json", "the schema document"],
      ["cell describe hello.json", "a schema document"],
    ],
  })
    .argument("<service|file>", "the name of a running service, a .ts file or a schema's .json file")
    .option("--json", "print the schema document")
    .action(async (reference, { json }) => {
      warnUntrustedFiles([reference].filter(isFile));
      const { kind, schema, warnings = [] } = await readReference(reference).catch(async (error: unknown) => {
        throw reference === "codegen" ? await withBuiltInMacros(error) : error;
      });
      warn(warnings);
      if (json) return await printJson(schema);
      say(stderrStyle().dim(`${schema.name} (${kind}), species ${schema.species}`));
      await print(`${styleSignatures(describeSchema(schema).trimEnd(), stdoutStyle())}\n`);
    });
}

/**
 * Replaces the NOT_FOUND error of `cell describe codegen` with one that lists the built-in macros. Tags such as
 * `@expand codegen.NAME` make "codegen" look like a service.
 */
async function withBuiltInMacros(error: unknown): Promise<unknown> {
  if (!(error instanceof CellError) || error.code !== "NOT_FOUND") return error;
  const { builtInMacros } = await import("../../lib/codegen/mod.ts");
  const tags = builtInMacros().map((name) => `\n  @expand codegen.${name}`).join("");
  return new CellError("NOT_FOUND", `codegen is no service. Its macros come with cell:${tags}`);
}
