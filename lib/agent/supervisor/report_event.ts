import { formatInstanceId } from "../../host/home/mod.ts";
import { appendSystemLine } from "../../host/logs/mod.ts";
import type { EffectOf, Supervision } from "./supervision.ts";

/** Writes an event of the core to the agent's and the instance's log, and sends it to the service's followers. */
export function reportEvent(
  supervisor: Supervision,
  { service, number, level, message, isRepeated }: EffectOf<"event">,
): void {
  const instance = number === undefined ? undefined : formatInstanceId({ service, number });
  const text = `${instance ?? service}: ${message}`;
  if (!isRepeated) supervisor.options.log(level === "info" ? text : `${level}: ${text}`);
  if (instance !== undefined) appendSystemLine(instance, message);
  supervisor.options.onEvent?.(service);
  const view = supervisor.core.service(service);
  if (view === undefined) return;
  supervisor.followers.tell(service, { phase: view.phase, ...view.arrived, message: text });
}
