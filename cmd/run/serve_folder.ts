import { shellText, UsageError } from "../../lib/base/mod.ts";
import { assertUserServiceName, claimName, markDescendants } from "../../lib/host/home/mod.ts";
import { buildHere, readBuild } from "../../lib/project/build/mod.ts";
import {
  commandWarnings,
  programSettings,
  releaseSettings,
  serviceIdentity,
  type ServiceSource,
  serviceSource,
} from "../../lib/package/mod.ts";
import { drainOnSignals, registerEvents, setCallerRouting, setOwnService } from "../../lib/service/mod.ts";
import { serveProgram } from "../../lib/service/program/mod.ts";
import { programEvents, programSchema } from "../../lib/service/proxy_protocol/mod.ts";
import { mayHavePrefix } from "../options/configs_above.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { announce, endWith } from "./banner_and_exit.ts";
import { localProgram } from "./local_program.ts";
import { signalExitCode } from "../process/signal_relay.ts";

/** Runs `[cell] build` of a folder, and finds what the folder serves. */
export async function builtSource(folder: string, name: string | undefined): Promise<ServiceSource> {
  if (programSettings(serviceIdentity(folder, name).config).image !== undefined) {
    throw new UsageError(`an image runs under an agent, and cell run has none. Use: cell dev ${shellText(folder)}`);
  }
  await buildHere(readBuild(folder, { tell: say }), { tell: say });
  return serviceSource(folder, name);
}

/** Serves a foreign program or a site until it is stopped, and then exits. */
export async function serveFolder(
  { name, config, folder }: ServiceSource,
  { args = [], inspect }: { args?: readonly string[]; inspect?: boolean | undefined },
): Promise<void> {
  if (inspect) throw new UsageError(`--inspect needs a TypeScript entry, and ${name} has none`);
  if (args.length > 0) {
    throw new UsageError(`only a script takes arguments. Those of ${name} stand in [cell] command of its cell.toml`);
  }
  assertUserServiceName(name);
  const log = (line: string): void => say(line);
  for (const [name, value] of Object.entries(config.env ?? {})) process.env[name] ??= value;
  warn(commandWarnings(config));
  if (mayHavePrefix(folder)) await (await import("../options/source_prefix.ts")).enterPrefixOf(folder, name);
  const program = await localProgram(name, config, folder);
  const claim = await claimName(name);
  process.once("exit", () => claim.release());
  setOwnService(name);
  markDescendants(name);
  const { allow, isPublic, routing } = config;
  setCallerRouting(routing);
  const options = { ...program.optionsOf(name), entry: undefined };
  const schema = programSchema(name, options.settings);
  const { drainTimeoutMs } = releaseSettings(config);
  const serving = { allow: program.allowOf(name), isPublic, routing, drainTimeoutMs, shedsLoad: true, isTraced: true };
  // A signal's default action would skip the exit handler that gives a starting program its `stop_signal`.
  const exit = (signal: NodeJS.Signals): never => process.exit(signalExitCode(signal));
  process.on("SIGINT", exit).on("SIGTERM", exit);
  const { service, port } = await serveProgram(schema, claim, log, serving, options);
  process.off("SIGINT", exit).off("SIGTERM", exit);
  drainOnSignals(service, log);
  const events = programEvents(options.settings);
  if (events !== undefined) await registerEvents(service, events, log);
  announce(service, { allow }, await program.open(name, port));
  await endWith(service, log);
}
