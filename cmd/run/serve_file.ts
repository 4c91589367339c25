import { existsSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { orElse, SECOND } from "../../lib/base/mod.ts";
import { type Claim, currentStage, serviceNameOf } from "../../lib/host/home/mod.ts";
import type { ServiceConfig } from "../../lib/package/mod.ts";
import {
  callHandlersAfter,
  drainOnSignals,
  onEndingSignal,
  runFile,
  type RunningService,
} from "../../lib/service/mod.ts";
import { mayHavePrefix } from "../options/configs_above.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { warnUntrustedFiles } from "../project/warn_untrusted_files.ts";
import type { LocalProgram } from "./local_program.ts";
import { announce, endWith } from "./banner_and_exit.ts";
import { say } from "../terminal/stderr.ts";
import { findTomlFile } from "../../lib/host/toml/mod.ts";

/**
 * The delay of one garbage collection after start-up, which leaves half a megabyte that an idle service would keep for
 * hours.
 */
const COLLECT_AFTER_MS = 2 * SECOND;

/** The options of `serveFile`. */
export interface ServeOptions {
  name?: string;
  /** The parent process, which holds the lock on the service name and decides when to stop. */
  parent?: Parent;
  /** The service's folder, whose `cell.toml` applies. @default the file's own folder */
  folder?: string | undefined;
  /** The arguments that follow the script's path in `process.argv`. */
  args?: readonly string[];
  /** Whether a debugger may attach. @default false */
  inspect?: boolean | undefined;
}

/** The handles that a child process inherits from `cell run --watch`. */
export interface Parent {
  claim: Claim;
  /** A pipe that closes when the parent exits. */
  fd: number;
}

/**
 * Runs a file or a folder. A service runs until it is stopped, and then the process exits. A script runs until its
 * event loop is empty.
 */
export async function serveFile(path: string, options: ServeOptions): Promise<void> {
  if (options.folder !== undefined) {
    const { configIn } = await import("./lazy_config_reader.ts");
    return await serveEntry(path, options.folder, configIn(options.folder), options);
  }
  if (!orElse(() => statSync(path).isDirectory(), false)) {
    return await serveEntry(path, dirname(resolve(path)), undefined, options);
  }
  const { builtSource, serveFolder } = await import("./serve_folder.ts");
  const source = await builtSource(path, options.name);
  if (source.kind !== "typescript") return await serveFolder(source, options);
  await serveEntry(source.file, source.folder, source.config, { ...options, name: source.name });
}

/** Serves an entry file. Reads the `cell.toml` in `folder` unless the configuration is `given`. */
async function serveEntry(
  file: string,
  folder: string,
  given: ServiceConfig | undefined,
  { name, parent, args = [], inspect }: ServeOptions,
): Promise<void> {
  process.argv.splice(1, Infinity, resolve(file), ...args);
  const log = (line: string): void => say(line);
  warnUntrustedFiles([file]);
  if (currentStage() !== undefined) (await import("../../lib/deploy/stage/mod.ts")).shareServicesOf(file);
  if (mayHavePrefix(file)) await (await import("../options/source_prefix.ts")).enterPrefixOf(file, name);
  const config = await configBeside(resolve(file), given);
  const { allow, isPublic, routing, drainTimeoutMs, env = {}, dependencies } = config;
  if (dependencies !== undefined) {
    await (await import("../registry/install_dependencies.ts")).dependenciesOfFile(file, name, { install: "yes" });
  }
  // The caller's environment overrides cell.toml, as `--env` does in a deploy.
  for (const [name, value] of Object.entries(env)) process.env[name] ??= value;
  const program: LocalProgram | undefined = config.hasProgram
    ? await (await import("./local_program.ts")).localProgram(name ?? serviceNameOf(file), config, folder)
    : undefined;
  if (inspect) (await import("./open_inspector.ts")).openInspector();
  const outcome = await runFile(file, {
    ...(name === undefined ? {} : { name }),
    ...(parent === undefined ? {} : { claim: parent.claim }),
    allow: program === undefined ? allow : program.allowOf(name ?? serviceNameOf(file)),
    program: program?.optionsOf,
    isPublic,
    routing,
    drainTimeoutMs,
    sdk: await import("../../sdk/mod.ts"),
    threadPreload: (await import("./service_thread_preload.ts")).url,
    schemaCommand: selfCommand("__schema"),
    // Under `cell run --watch`, the parent process has already expanded the file's macros.
    expand: async (path) => parent === undefined && (await import("./expand_in_child.ts")).expandInChild(path),
    log,
    onReady: async (service, port) => {
      // Install the handlers before announcing readiness, since a stop signal may follow at once.
      if (parent === undefined) drainOnSignals(service, log);
      else drainWithParent(service, parent);
      announce(service, { allow }, program && await program.open(service.name, port));
      setTimeout(() => {
        if (service.inFlight === 0) Bun.gc(true);
      }, COLLECT_AFTER_MS).unref();
    },
  }).catch(async (error) => (await import("./explain_macro_failure.ts")).failWith(error, resolve(file)));
  if (outcome.kind === "script") return;
  await endWith(outcome.service, log);
}

/** Reads the cell.toml beside the file. The parser is not loaded for the many files that have none. */
async function configBeside(
  file: string,
  given: ServiceConfig | undefined,
): Promise<ServiceConfig & { drainTimeoutMs?: number; hasProgram?: boolean }> {
  if (given === undefined && !existsSync(findTomlFile(dirname(file), "cell.toml"))) return {};
  const { configOf, needsProgramFormat, releaseSettings } = await import("./lazy_config_reader.ts");
  const config = given ?? configOf(file);
  return { ...config, ...releaseSettings(config), hasProgram: needsProgramFormat(config) };
}

/**
 * Drains the service when the parent sends SIGTERM or exits. Ignores Ctrl-C, which the parent also receives and
 * handles.
 */
function drainWithParent(service: RunningService, parent: Parent): void {
  callHandlersAfter(service.stopped);
  onEndingSignal("SIGINT", () => {});
  onEndingSignal("SIGTERM", () => void service.drain());
  const ended = async (): Promise<void> => {
    for await (const _ of Bun.file(parent.fd).stream());
    await service.drain();
  };
  void ended();
}
