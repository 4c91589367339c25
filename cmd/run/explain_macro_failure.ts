import { throwMacroFailure } from "../../lib/project/package/mod.ts";
import { selfCommand } from "../cli/self_exec_argv.ts";

/** Throws the error of a file that failed to run, or a better one if the runtime has dropped the message of a macro. */
export async function failWith(error: unknown, file: string): Promise<never> {
  const commands = { schemaCommand: selfCommand("__schema"), macroCommand: selfCommand("__macros") };
  if (error instanceof Error) await throwMacroFailure(file, error, commands);
  throw error;
}
