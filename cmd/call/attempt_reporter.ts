import type { AttemptReport, RemoteService } from "../../lib/rpc/routing/mod.ts";
import { stderrStyle } from "../terminal/color.ts";
import { formatMicros } from "../options/duration.ts";
import { say } from "../terminal/stderr.ts";
import { transportText } from "../options/transport_option.ts";

/**
 * Returns a callback that prints each attempt of `cell call -v` on stderr, with the time spent on discovery and
 * connecting.
 */
export function attemptReporter(service: RemoteService): (attempt: AttemptReport) => void {
  let reported = { findingMs: 0, connectingMs: 0 };
  let number = 0;
  return (attempt) => {
    const { findingMs, connectingMs } = service.route().counters;
    const before = { findingMs: findingMs - reported.findingMs, connectingMs: connectingMs - reported.connectingMs };
    reported = { findingMs, connectingMs };
    for (const line of attemptLines(++number, attempt, before)) say(stderrStyle().dim(line));
    if (attempt.error === undefined) number = 0;
  };
}

/** Formats an attempt: its instance, its outcome, and a breakdown of its time. */
export function attemptLines(
  number: number,
  { instance, transport, tookMs, error, timing }: AttemptReport,
  { findingMs, connectingMs }: { findingMs: number; connectingMs: number },
): string[] {
  const outcome = error === undefined ? "answered" : `failed with ${error.code}`;
  const inside = timing === undefined ? { call: tookMs * 1000 } : {
    transport: Math.max(0, tookMs * 1000 - timing.queueMicros - timing.handlerMicros),
    ...(timing.queueMicros > 0 && { queue: timing.queueMicros }),
    handler: timing.handlerMicros,
  };
  const parts = Object.entries({ finding: findingMs * 1000, connecting: connectingMs * 1000, ...inside });
  return [
    `attempt ${number}: ${instance} ${outcome} over ${transportText(transport)}${error ? `: ${error.message}` : ""}`,
    `  ${parts.map(([name, micros]) => `${name} ${formatMicros(micros)}`).join(", ")}`,
  ];
}
