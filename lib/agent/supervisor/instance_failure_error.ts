import { CellError, type Code, withReason } from "../../base/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import { effectiveUserId } from "../../host/sys/mod.ts";
import { hasUserHint } from "../../image/container/mod.ts";
import type { Ending, Failure, InstanceView } from "../core/mod.ts";
import { ownerOfPortIn } from "../../service/mod.ts";
import {
  causesIn,
  errorIn,
  headlineOf,
  lastError,
  LINES_SEARCHED_MAX,
  LINES_SHOWN_MAX,
  programReason,
  readCrashLog,
} from "../crash_log/mod.ts";

/** The endings that blame the machine instead of the code. */
const OF_MACHINE: ReadonlySet<Ending | undefined> = new Set(["not-spawned", "out-of-memory", "one-too-many"]);
/** Matches error messages that mean that another process holds a lock, a device or a database. */
const LOCKED =
  /\b(?:EAGAIN|EBUSY|ELOCKED|EWOULDBLOCK|SQLITE_BUSY)\b|(?:database|file|port|device) is (?:already )?(?:locked|busy|being held|in use)|resource (?:busy|temporarily unavailable)|(?:cannot|could not) (?:get |acquire )?(?:the )?lock/i;
/** Matches the messages with which PostgreSQL, MySQL and others refuse to run as root. */
const REFUSES_ROOT = /(?:not|n't|how to) (?:be )?run (?:\w+ )?as root\b|"root" execution/i;
const ROOT_ADVICE =
  "A service runs as the user of its agent, and this agent runs as root. Run the agent as a normal user, " +
  "who then owns the data folder as well. See cell help guide setup.";
/** Matches the "address in use" messages of common runtimes and libraries. */
export const ADDRESS_IN_USE = /EADDRINUSE|address (?:is )?(?:already )?in use|\bport \S+ (?:is )?(?:already )?in use/i;
/** Matches a message that names a port, and not a time of day. Some programs do not say which port is taken. */
export const NAMES_PORT = /(?:(?<!(?<![\d.])\d\d):|\bport |', )\d/i;
/** The advice for a conflict over an exclusive resource. */
export const SWAP_ADVICE =
  'If the old instance has a port or lock that the new one needs, write swap = "after" below [cell] in cell.toml: ' +
  "then the old instance ends first.";

/** Returns the error for clients that wait for a failed instance: the reason, and the instance's last log lines. */
export function failureError(
  code: Code,
  service: string,
  { reason, instance: failed }: Failure,
  instances: readonly InstanceView[],
  hasStalled = false,
): CellError {
  const ending = failed?.ending;
  const number = failed?.number ??
    instances.find((view) => view.id.service === service && view.reason !== undefined)?.id.number;
  // Without a process, the log has only the lines of earlier ones.
  const instance = number === undefined || ending === "not-spawned" ? undefined : formatInstanceId({ service, number });
  const lines = instance === undefined ? [] : linesAbout(instance);
  const log = lines.length === 0
    ? ""
    : `\nThe last lines of ${instance}:\n${lines.map((line) => `  ${line}`).join("\n")}`;
  const hasOthers = instances.some(({ id, state }) =>
    id.service === service && (state === "up" || state === "degraded")
  );
  const advice = instance === undefined ? "" : adviceFor(lines, causesOf(instance, ending), hasOthers);
  const why = (instance && programReason(reason, headlineOf(instance, ending))) ?? reason;
  const stall = hasStalled ? " (the machine was asleep or overloaded)" : "";
  const error = new CellError(code, `${service}: ${why}${stall}${log}${advice}`, { data: { service, lines } });
  return withReason(error, { kind: hasStalled || OF_MACHINE.has(ending) ? "machine" : "unserved", service });
}

/** The last lines of an instance, or, where those are the end of a long error, that error from its headline on. */
function linesAbout(instance: string): string[] {
  const lines = readCrashLog(instance, LINES_SEARCHED_MAX);
  const error = errorIn(instance, lines);
  return error.length > LINES_SHOWN_MAX ? error.slice(0, LINES_SHOWN_MAX) : lines.slice(-LINES_SHOWN_MAX);
}

/** The lines that may say why an instance has exited by itself. */
function causesOf(instance: string, ending: Ending | undefined): string[] {
  const error = lastError(instance, ending);
  return error.length === 0 ? [] : [...error, ...causesIn(instance, readCrashLog(instance, LINES_SEARCHED_MAX))];
}

/** Returns advice for a failure: not to run as root, which process has the port, or to use a stop-first swap. */
function adviceFor(lines: readonly string[], error: readonly string[], hasOthers: boolean): string {
  // The user of an image does not depend on the agent's.
  if (lines.some(hasUserHint)) return "";
  if (effectiveUserId() === 0 && lines.some((line) => REFUSES_ROOT.test(line))) return `\n${ROOT_ADVICE}`;
  const taken = error.filter((line) => ADDRESS_IN_USE.test(line));
  const owner = taken.length === 0 ? undefined : ownerOfPortIn(taken.join("\n"));
  if (owner !== undefined) return lines.includes(owner) ? "" : `\n${owner}`;
  return hasOthers && (taken.length > 0 || lines.some((line) => LOCKED.test(line))) ? `\n${SWAP_ADVICE}` : "";
}
