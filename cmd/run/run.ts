import { existsSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { orElse, UsageError } from "../../lib/base/mod.ts";
import { serviceNameOf } from "../../lib/host/home/mod.ts";
import { findTomlFile } from "../../lib/host/toml/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { reportError } from "../command/report_error.ts";
import { parseServiceName } from "../options/service_name.ts";
import { HAS_DEBUGGER } from "../process/debugger_variables.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { warnUntrustedFiles } from "../project/warn_untrusted_files.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { warnOfFurtherServices } from "./further_services.ts";

/** `cell run` */
export function command(): AnyCommand {
  return createCommand("run", {
    description: "Serve the functions that a TypeScript file exports, or a folder's program or site. " +
      "A file that exports none is run as a script, or as the server it starts.",
    examples: [
      ["cell run hello.ts", "serve hello.ts as hello"],
      ["cell run web", "serve the folder web, and print its URL"],
      ["cell run report.ts -- --month 7", "run a script with arguments"],
    ],
    notes: "SIGTERM and Ctrl-C let the calls in flight finish; a second signal ends at once.\n" +
      "With --watch the name is kept: callers wait while the new code starts. A mistake\n" +
      "in the code or its types is reported, and the old code goes on serving; code\n" +
      "that throws on import ends the service until the next change.",
  })
    .argument("<file>", "a TypeScript file, or a folder")
    .argument("[args...]", "arguments of a script, after --")
    .option("-n, --name <name>", "the service's name (default: the file's)", parseServiceName)
    .option("-w, --watch", "start again when the file, or one that it imports, changes")
    .option("--inspect", "let a debugger attach, and print its address")
    .action(async (path, args, { name: givenName, watch, inspect }) => {
      if (!process.argv.includes("--")) warnOfFurtherServices(path, args);
      if (!watch) {
        const { serveFile } = await import("./serve_file.ts");
        return await serveFile(path, { args, inspect, ...(givenName === undefined ? {} : { name: givenName }) });
      }
      if (HAS_DEBUGGER) warn(["BUN_INSPECT reaches only the process that watches. For the service, give --inspect"]);
      const { file, name, folder } = await watchedFile(path, givenName);
      // Resolve the service's registry dependencies first, because reading the source file's schema needs their types.
      if (existsSync(file) && existsSync(findTomlFile(dirname(file), "cell.toml"))) {
        await (await import("../registry/install_dependencies.ts")).dependenciesToCheck(resolve(file), name);
      }
      const { superviseFile } = await import("../../lib/service/watch/mod.ts");
      process.exitCode = await superviseFile(file, {
        name: name ?? serviceNameOf(file),
        serveCommand: [
          ...selfCommand("__serve"),
          ...inspect ? ["--inspect"] : [],
          ...folder === undefined ? [] : ["--folder", folder],
        ],
        schemaCommand: selfCommand("__schema"),
        expand: async (path) => (await import("./expand_in_child.ts")).expandInChild(path),
        args,
        log: (line) => say(line),
        report: (error) => {
          // The child process prints these warnings when it starts, so print them here only after an error.
          warnUntrustedFiles([file]);
          reportError(error);
        },
      });
    });
}

/** Returns the file to watch: the path itself, or a folder's entry. */
async function watchedFile(
  path: string,
  name: string | undefined,
): Promise<{ file: string; name: string | undefined; folder?: string }> {
  if (!orElse(() => statSync(path).isDirectory(), false)) return { file: path, name };
  const source = await (await import("./serve_folder.ts")).builtSource(path, name);
  if (source.kind === "typescript") return source;
  throw new UsageError(`--watch follows the imports of a TypeScript entry, and ${path} has none. Leave it out`);
}
