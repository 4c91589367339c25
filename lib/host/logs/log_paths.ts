import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { CellError, tolerating } from "../../base/mod.ts";
import {
  assertServiceName,
  compareInstances,
  formatInstanceId,
  isServiceName,
  logsDirectory,
  NUCLEUS,
  parseInstanceId,
} from "../home/mod.ts";

const SUFFIX = ".log";
/** The suffix of an access log's name. It cannot collide with a service's name, which has no dot. */
const ACCESS = ".access";
const REPEATS = ".repeats";
const ARCHIVE = "archive";
/** More instances than this are not listed in an error. */
const INSTANCES_SHOWN_MAX = 10;

/** Pass this as the service name to read the logs of all services except the agent. */
export const ALL_SERVICES = "*";

/** The files of one log. */
export interface LogPaths {
  /** The file to which new lines are appended. */
  readonly current: string;
  /** The file with the lines from before the last rotation. */
  readonly old: string;
}

/** Returns the log paths of an instance such as "hello@2". Throws INVALID_ARGUMENT for an invalid id. */
export function logPaths(instance: string): LogPaths {
  assertLogName(instance);
  const current = join(logsDirectory(), `${instance}${SUFFIX}`);
  return { current, old: `${current}.1` };
}

/** Returns the folder with the compressed lines of a log. Throws like `logPaths`. */
export function archiveFolder(log: string): string {
  assertLogName(log);
  return join(logsDirectory(), ARCHIVE, log);
}

/** The name of a service's access log. The functions of this module take it in place of a service or an instance. */
export function accessLogName(service: string): string {
  return service + ACCESS;
}

/** Whether a name is from `accessLogName`. */
export function isAccessLogName(name: string): boolean {
  return name.endsWith(ACCESS) && isServiceName(name.slice(0, -ACCESS.length));
}

/** The service that the name of a log, or an instance's id, belongs to. */
export function serviceOfLog(name: string): string {
  return isAccessLogName(name) ? name.slice(0, -ACCESS.length) : parseInstanceId(name)?.service ?? name;
}

/** The name of the log with the failed requests that a gateway's own log only counts. */
export function repeatsLogName(gateway: string): string {
  return gateway + REPEATS;
}

/** The name by which a search selects a log: the service for an instance's log, and otherwise the log's own name. */
export function groupOfLog(log: string): string {
  return parseInstanceId(log)?.service ?? log;
}

/** Whether a group is one of those that `ALL_SERVICES` stands for. */
export function isInstancesLog(group: string): boolean {
  return isServiceName(group) && group !== NUCLEUS;
}

/** The groups that a service may have: of its instances, of its accesses and of its repeats. */
export function groupsOf(service: string): string[] {
  return [service, accessLogName(service), repeatsLogName(service)];
}

/** The sorted names of the groups that have a log, such as "nucleus", "web" and "web.access". */
export function logGroups(): string[] {
  return [...new Set(storedLogs().map(groupOfLog))].sort();
}

/** The logs of some groups, with instances in their order. `number` selects one instance of each. */
export function logsOfGroups(groups: readonly string[], number?: number): string[] {
  const wanted = new Set(groups);
  const others = storedLogs().filter((log) => wanted.has(log) && parseInstanceId(log) === undefined);
  return [...loggedInstances(undefined, number).filter((log) => wanted.has(groupOfLog(log))), ...others];
}

/** The sorted names of all logs. */
export function storedLogs(): string[] {
  return logNames().filter(isLogName).sort();
}

/** The services that have an access log. */
export function accessLoggedServices(): string[] {
  return logNames().filter(isAccessLogName).map((name) => name.slice(0, -ACCESS.length));
}

/** Throws INVALID_ARGUMENT unless this is an instance's id or the name of another log. */
export function assertLogName(instance: string): void {
  if (!isLogName(instance)) assertServiceName(instance);
}

function isLogName(name: string): boolean {
  const isOfRepeats = name.endsWith(REPEATS) && isServiceName(name.slice(0, -REPEATS.length));
  return parseInstanceId(name) !== undefined || isAccessLogName(name) || isOfRepeats;
}

/**
 * Returns the sorted ids of the instances that have a log, whether or not they run. `service` and `number` are optional
 * filters.
 */
export function loggedInstances(service?: string, number?: number): string[] {
  if (service !== undefined && isAccessLogName(service)) return logsOfGroups([service]);
  const isWanted = (name: string): boolean => service === ALL_SERVICES ? name !== NUCLEUS : name === (service ?? name);
  const ids = logNames().flatMap((name) => parseInstanceId(name) ?? [])
    .filter((id) => isWanted(id.service) && (number === undefined || id.number === number));
  return ids.sort(compareInstances).map(formatInstanceId);
}

/** The services that have logs, sorted. */
export function loggedServices(): string[] {
  return [...new Set(loggedInstances().map((instance) => parseInstanceId(instance)!.service))];
}

/** Removes all logs of a service. A writer that still runs begins a new file. */
export function removeLogs(service: string): void {
  logsOfGroups(groupsOf(service)).forEach(removeLog);
}

/** Removes both files of a log, and its archive. */
export function removeLog(name: string): void {
  const { current, old } = logPaths(name);
  rmSync(old, { force: true });
  rmSync(current, { force: true });
  rmSync(archiveFolder(name), { force: true, recursive: true });
}

/** Throws NOT_FOUND, with the instances that have one, when there is no log of this instance. */
export function assertInstanceLogged(service: string, number: number): void {
  if (loggedInstances(service, number).length > 0) return;
  const logged = loggedInstances(service);
  const shown = logged.slice(0, INSTANCES_SHOWN_MAX).join(", ") + (logged.length > INSTANCES_SHOWN_MAX ? ", ..." : "");
  throw new CellError("NOT_FOUND", `there is no log of ${service}@${number}. There are logs of ${shown}`);
}

function logNames(): string[] {
  const folder = logsDirectory();
  const names = readdirSync(folder);
  const archived = names.includes(ARCHIVE) ? tolerating(["ENOENT"], () => readdirSync(join(folder, ARCHIVE))) : [];
  const current = names.filter((name) => name.endsWith(SUFFIX)).map((name) => name.slice(0, -SUFFIX.length));
  return [...new Set([...current, ...archived ?? []])];
}
