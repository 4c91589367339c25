import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { PORT_MAX, UsageError } from "../../lib/base/mod.ts";
import { dataDirectory } from "../../lib/host/home/mod.ts";
import { TreeWatcher } from "../../lib/host/sys/mod.ts";
import {
  CELL_KEYS,
  ownsDataFolder,
  programSettings,
  releaseSettings,
  type ServiceConfig,
  sourceFolder,
} from "../../lib/package/mod.ts";
import type { ProgramOptions } from "../../lib/service/program/mod.ts";
import { say } from "../terminal/stderr.ts";
import { assertNotDeployed } from "./deployed_name.ts";

/** How `cell run` serves a service that has `command`, `uses`, `[cell.http]` or `[cell.tcp]`. */
export interface LocalProgram {
  /** Returns the access list. The HTTP listener calls the service under the service's own name. */
  allowOf(service: string): readonly string[] | undefined;
  optionsOf(service: string): Omit<ProgramOptions, "entry">;
  /** Opens the listener for HTTP, and resolves to the address at which people reach the service. */
  open(service: string, programPort: number | undefined): Promise<string | undefined>;
}

/**
 * Prepares a program that runs in its folder and prints to this terminal. Reads `$PORT` now, before it is overwritten
 * for the program. Throws like `assertNotDeployed`.
 */
export async function localProgram(name: string, config: ServiceConfig, folder: string): Promise<LocalProgram> {
  await assertNotDeployed(name);
  // Only this machine reaches the listener, and the ranges are meant for the deployed site.
  const { [CELL_KEYS.http.allowFrom.path]: _, ...written } = config.settings ?? {};
  const settings = programSettings({ ...config, settings: written });
  const source = sourceFolder({ folder, config });
  const { http } = settings;
  const { startTimeoutMs } = releaseSettings(config);
  const port = http === undefined ? 0 : wantedPort(process.env["PORT"] || "0");
  return {
    allowOf: (service) => config.allow && http ? [...config.allow, service] : config.allow,
    optionsOf: (service) => ({
      settings,
      filesFolder: source,
      workingFolder: source,
      dataFolder: () => dataFolderOf(service),
      exclusiveFolder: ownsDataFolder(config) ? runFolderOf(service) : undefined,
      startTimeoutMs,
      startDeadline: AbortSignal.timeout(startTimeoutMs),
      watcher: () => new TreeWatcher(),
      flushOutput() {},
      serveSite: async (...args) => (await import("./lazy_local_site.ts")).serveUsedSite(...args),
    }),
    async open(service, programPort) {
      if (http === undefined) return programPort === undefined ? undefined : `127.0.0.1:${programPort}`;
      const { serveLocalSite } = await import("./lazy_local_site.ts");
      return serveLocalSite({ service, settings: http, port, log: (line) => say(line) });
    },
  };
}

/** Returns the data folder for `cell run`, which is separate from that of a deployed service of the same name. */
function runFolderOf(service: string): string {
  return join(dataDirectory(), `${service}.run`);
}

function dataFolderOf(service: string): string {
  const folder = runFolderOf(service);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  say(`{data} is ${folder}`);
  return folder;
}

/** Reads the value of `$PORT`. Throws UsageError. */
export function wantedPort(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= PORT_MAX) return Number(text);
  throw new UsageError(`$PORT: expected a number up to ${PORT_MAX}, found ${JSON.stringify(text)}`);
}
