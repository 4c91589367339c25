import { CellError, type Code } from "../../base/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import { effectiveUserId } from "../../host/sys/mod.ts";
import type { InstanceView } from "../core/mod.ts";
import { ownerOfPortIn } from "../../service/mod.ts";
import {
  errorIn,
  headlineOf,
  isSpawnFailure,
  lastError,
  LINES_SEARCHED_MAX,
  LINES_SHOWN_MAX,
  programReason,
  readCrashLog,
} from "../crash_log/mod.ts";

/** How programs say that a lock, a device or a database is another process's. */
const LOCKED =
  /\b(?:EAGAIN|EBUSY|ELOCKED|EWOULDBLOCK|SQLITE_BUSY)\b|(?:database|file|port|device) is (?:already )?(?:locked|busy|being held|in use)|resource (?:busy|temporarily unavailable)|(?:cannot|could not) (?:get |acquire )?(?:the )?lock/i;
/** How PostgreSQL, MySQL and others say that they do not run as root. */
const REFUSES_ROOT = /(?:not|n't|how to) (?:be )?run (?:\w+ )?as root\b|"root" execution/i;
const ROOT_ADVICE =
  "A service runs as the user of its agent, and this agent runs as root. Run the agent as a normal user, " +
  "who then owns the data folder as well.";
/** How runtimes and libraries say that an address is taken. */
export const ADDRESS_IN_USE =
  /EADDRINUSE|address (?:is )?already in use|\bport \S+ (?:is )?(?:already )?in use|bind: address in use/i;
/** What to do about something that only one process can have. */
export const SWAP_ADVICE =
  'If the instance before has what this one needs, write swap = "after" below [cell] in cell.toml: ' +
  "then that one ends first.";

/** The error for those who wait for what has failed: why, and what the instance said last that it is about. */
export function failureError(
  code: Code,
  service: string,
  reason: string,
  instances: readonly InstanceView[],
): CellError {
  const instance = isSpawnFailure(reason) ? undefined : instanceOf(service, reason, instances);
  const lines = instance === undefined ? [] : linesAbout(instance);
  const log = lines.length === 0
    ? ""
    : `\nThe last lines of ${instance}:\n${lines.map((line) => `  ${line}`).join("\n")}`;
  const hasOthers = instances.some(({ id, state }) =>
    id.service === service && (state === "up" || state === "degraded")
  );
  const advice = instance === undefined ? "" : adviceFor(lines, lastError(instance, reason), hasOthers);
  const why = (instance && programReason(reason, headlineOf(instance, reason))) ?? reason;
  return new CellError(code, `${service}: ${why}${log}${advice}`, { data: { service, lines } });
}

/** The last lines of an instance, or, where those are the end of a long error, that error from its headline on. */
function linesAbout(instance: string): string[] {
  const lines = readCrashLog(instance, LINES_SEARCHED_MAX);
  const error = errorIn(instance, lines);
  return error.length > LINES_SHOWN_MAX ? error.slice(0, LINES_SHOWN_MAX) : lines.slice(-LINES_SHOWN_MAX);
}

/** Who has the port that an instance could not have, unless `lines` say it, or else how the instance before could free it. */
function adviceFor(lines: readonly string[], error: readonly string[], hasOthers: boolean): string {
  if (effectiveUserId() === 0 && lines.some((line) => REFUSES_ROOT.test(line))) return `\n${ROOT_ADVICE}`;
  const taken = error.filter((line) => ADDRESS_IN_USE.test(line));
  const owner = taken.length === 0 ? undefined : ownerOfPortIn(taken.join("\n"));
  if (owner !== undefined) return lines.includes(owner) ? "" : `\n${owner}`;
  return hasOthers && (taken.length > 0 || lines.some((line) => LOCKED.test(line))) ? `\n${SWAP_ADVICE}` : "";
}

/** The one that the reason names, else one that has a reason of its own: the log of any other says something else. */
function instanceOf(service: string, reason: string, instances: readonly InstanceView[]): string | undefined {
  const [named] = reason.match(/[a-z][a-z0-9-]*@\d+/) ?? [];
  if (named?.startsWith(`${service}@`)) return named;
  const own = instances.filter(({ id }) => id.service === service);
  const found = own.find((view) => view.reason !== undefined);
  return found === undefined ? undefined : formatInstanceId(found.id);
}
