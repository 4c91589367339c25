import { dirname, join } from "node:path";
import { type KeyReader, valuesOrDefaults, type WrittenSettings } from "../../host/toml/mod.ts";
import type { ProgramSettings } from "../../service/proxy_protocol/mod.ts";
import { cronProblem } from "../../schema/mod.ts";
import { httpSettings } from "../../service/http_settings/mod.ts";
import { PYTHON_ENVIRONMENT_MARK } from "../../base/mod.ts";
import type { PackageManifest } from "../format/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";
import { imageSettings, writtenImageSettings } from "./image_settings.ts";
import { assertSiteSettings } from "./site_settings.ts";
import { PEERS_KEY } from "./network_keys.ts";
import { IMAGE_HEALTH_CHECK } from "./health_keys.ts";

/** The key among the written settings which records that `[cell.http]` is present, even if it is empty. */
const HTTP_TABLE = "cell.http";

const SHELL = /(?:^|\/)(?:a|ba|da|fi|k|z)?sh$/;

/** The settings of a manifest or a configuration for a foreign program, HTTP and TCP. */
export function programSettings({ settings }: { readonly settings?: WrittenSettings }): ProgramSettings {
  const { tcp, ports = {}, ...program } = valuesOrDefaults(CELL_KEYS.program, settings);
  const hasHttp = settings?.[HTTP_TABLE] !== undefined;
  const image = imageSettings(settings);
  const { command: healthCommand, ...pace } = valuesOrDefaults(CELL_KEYS.health, settings);
  return {
    ...image && { image, command: [] },
    ...program,
    ...valuesOrDefaults({ peers: PEERS_KEY }, settings),
    ...Object.keys(ports).length > 0 && { ports },
    isTcp: tcp === true || (!hasHttp && Object.values(ports).includes("{port}")),
    ...hasHttp && { http: httpSettings(settings) },
    ...healthCommand && { health: { command: healthCommand, ...pace } },
  };
}

/** Whether the service uses program, HTTP or TCP settings, which a node must understand in order to run it. */
export function needsProgramFormat(written: { readonly settings?: WrittenSettings }): boolean {
  const { command, uses, http, isTcp, ports } = programSettings(written);
  return command !== undefined || uses.length > 0 || http !== undefined || isTcp || ports !== undefined;
}

/** The public ports of `[cell.ports]`, in ascending order. */
export function publicPortsOf(written: { readonly settings?: WrittenSettings }): number[] {
  return Object.keys(programSettings(written).ports ?? {}).map(Number);
}

/** Whether `[cell.ports]` names a port of the machine, at which only one instance can listen. An image has its own network. */
export function hasFixedPort(written: { readonly settings?: WrittenSettings }): boolean {
  const { ports = {}, image } = programSettings(written);
  return image === undefined && Object.values(ports).some((target) => target !== "{port}");
}

/** Whether a service is treated as a database, so that only one process at a time may use its data folder. */
export function ownsDataFolder(written: { readonly settings?: WrittenSettings }): boolean {
  const { command = [], isTcp, image } = programSettings(written);
  return isTcp || Boolean(image?.volumes.length) || command.some((word) => word.includes("{data}"));
}

/** Returns warnings if the program of `command` would get no requests or no port. */
export function commandWarnings(written: { readonly settings?: WrittenSettings }): string[] {
  const { command = [], http, isTcp } = programSettings(written);
  const warnings: string[] = [];
  if (http === undefined && !isTcp && command.some((word) => word.includes("{port}"))) {
    warnings.push(
      "[cell] command has {port}, but nothing leads to that port. Add [cell.http] or [cell.tcp] to cell.toml",
    );
  }
  if (command.some((word) => SHELL.test(word))) return warnings;
  for (const name of ["HOST", "PORT"]) {
    if (!command.some((word) => new RegExp(`^\\S*\\$\\{?${name}\\b\\S*$`).test(word))) continue;
    warnings.push(`[cell] command names no shell, so $${name} is not replaced. Write {${name.toLowerCase()}}`);
  }
  return warnings;
}

/** The settings of a site that serves its whole folder. */
export function withStaticRoot(settings: WrittenSettings | undefined): WrittenSettings {
  return { ...settings, [HTTP_TABLE]: {}, [CELL_KEYS.http.static.path]: "." };
}

/**
 * Returns the program, HTTP and TCP settings as written in a `cell.toml`. Throws for keys that contradict each other.
 */
export function writtenProgramSettings(reader: KeyReader): WrittenSettings {
  const settings = {
    ...reader.written(CELL_KEYS.program),
    ...writtenImageSettings(reader),
    ...reader.written(CELL_KEYS.health),
    ...reader.table("cell", "http") && { [HTTP_TABLE]: {}, ...reader.written(CELL_KEYS.http) },
  };
  const { command, http, isTcp, image } = programSettings({ settings });
  if (command !== undefined && reader.read(CELL_KEYS.service).entry !== undefined) {
    throw reader.refused(["cell", "entry"], "a service has a command or an entry, and this one has both");
  }
  assertSchedule(reader, settings);
  assertHealth(reader, programSettings({ settings }));
  if (image?.expose !== undefined && http === undefined && !isTcp) {
    throw reader.refused(
      ["cell", "expose"],
      "it lists further ports. Write the first as port below [cell.tcp] or [cell.http]",
    );
  }
  if (http === undefined) return settings;
  if (isTcp) throw reader.errorAt(["cell", "tcp"], "a service has [cell.http] or [cell.tcp], and this one has both");
  assertSiteSettings(reader, programSettings({ settings }), http);
  const refused = (key: string, why: string): Error => reader.refused(["cell", "http", key], why);
  if (http.spa && http.static === undefined) {
    throw refused("spa", 'it needs the folder of index.html. Write for example static = "dist"');
  }
  if (http.methods === undefined) return settings;
  if (command !== undefined) {
    throw refused("methods", "only a TypeScript entry has methods, and this service has a command");
  }
  if (http.path !== "/" && !`${http.methods}/`.startsWith(`${http.path}/`)) {
    throw refused("methods", `expected a path below ${http.path}, found ${http.methods}`);
  }
  return settings;
}

function assertSchedule(reader: KeyReader, settings: WrittenSettings): void {
  const { cron, timeZone, command, http, isTcp, ports, image } = programSettings({ settings });
  if (cron === undefined) {
    const stray = ["time_zone", "run_timeout", "retries"].find((name) => settings[`cell.${name}`] !== undefined);
    if (stray !== undefined) throw reader.refused(["cell", stray], "it means nothing without cron");
    return;
  }
  if (command === undefined) {
    throw reader.refused(["cell", "cron"], `it needs a command. In TypeScript, write method({ cron: "${cron}" }, fn)`);
  }
  const lacking = (what: string) =>
    reader.refused(["cell", "cron"], `a scheduled program runs to its end, so it has no ${what}`);
  if (http !== undefined || isTcp) throw lacking("[cell.http] or [cell.tcp]");
  if (ports !== undefined) throw lacking("[cell.ports]");
  if (image?.sidecars !== undefined) throw lacking("sidecars");
  const problem = cronProblem({ cron, timeZone });
  if (problem !== undefined) {
    if (problem.option === "cron") throw reader.refused(["cell", "cron"], problem.message);
    throw reader.refused(["cell", "time_zone"], `${problem.message}. Write a name such as "Europe/Berlin"`);
  }
}

function assertHealth(reader: KeyReader, { health, command, cron, image }: ProgramSettings): void {
  if (reader.table("cell", "health") === undefined) return;
  const refused = (why: string): Error => reader.refused(["cell", "health"], why);
  if (health === undefined) {
    throw refused('it needs a command such as ["pg_isready"]. For a path, write [cell.http] health');
  }
  if (command === undefined) throw refused("only a program or an image has it. For a path, write [cell.http] health");
  if (cron !== undefined) throw refused("a scheduled program runs to its end, so it has no health check");
  if (image === undefined && health.command[0] === IMAGE_HEALTH_CHECK) {
    throw refused(`only an image has ${IMAGE_HEALTH_CHECK}`);
  }
}

/** Whether a package's command is one of its installed Python packages, such as gunicorn. */
export function runsPythonCommand(manifest: PackageManifest): boolean {
  const { tree, files, image } = manifest;
  if (tree === undefined || image !== undefined) return false;
  const word = programSettings(manifest).command?.[0];
  if (word === undefined || /^python[\d.]*$/.test(word)) return false;
  return tree.executables.some((name) =>
    name.endsWith(`/bin/${word}`) && Object.hasOwn(files, join(dirname(dirname(name)), PYTHON_ENVIRONMENT_MARK))
  );
}
