import { HOUR } from "../../base/mod.ts";
import { CRON_EVENT, finishSchema, handlingOf, type Schema, type ServiceEvents } from "../../schema/mod.ts";
import { withProxyMethods } from "./proxy_methods.ts";
import type { ProgramSettings } from "./types.ts";

const RUN_TIMEOUT_MS = 1 * HOUR;

/** The schema of a foreign program or a site. A scheduled program has the method `run`. */
export function programSchema(name: string, settings: ProgramSettings): Schema {
  const timeoutMs = programEvents(settings)?.handles["run"]?.timeoutMs;
  const methods = timeoutMs === undefined
    ? {}
    : { run: { params: [], result: { kind: "undefined" as const }, timeoutMs } };
  return withProxyMethods(finishSchema({ name, methods, types: {} }), settings);
}

/** The schedule of a program, as that of its method `run`; undefined without one. */
export function programEvents(
  { cron, runTimeoutMs = RUN_TIMEOUT_MS, ...options }: ProgramSettings,
): ServiceEvents | undefined {
  if (cron === undefined) return undefined;
  return { handles: { run: handlingOf({ ...options, on: CRON_EVENT, cron, timeoutMs: runTimeoutMs }) }, publishes: {} };
}
