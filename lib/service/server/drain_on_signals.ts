import { counted } from "../../base/mod.ts";
import type { RunningService } from "./serve.ts";
import { callHandlersAfter, onEndingSignal } from "../process/mod.ts";

/** A shell's exit code for a process that signal n ended is 128 + n. */
const SIGNAL_EXIT_CODES = { SIGINT: 130, SIGTERM: 143 };

/**
 * Drains on the first SIGTERM or SIGINT, for at most its `drainTimeoutMs`; a second one ends the process at once. SIGHUP is left
 * alone: under nohup it is ignored, and a handler would undo that.
 */
export function drainOnSignals(service: RunningService, log: (line: string) => void): void {
  callHandlersAfter(service.stopped);
  let isDraining = false;
  const onSignal = (signal: keyof typeof SIGNAL_EXIT_CODES) => {
    if (isDraining) {
      log(`${service.name}: ${signal} again, ending at once`);
      process.exit(SIGNAL_EXIT_CODES[signal]);
    }
    isDraining = true;
    const { inFlight } = service;
    const calls = `${counted(inFlight, "call")} in flight`;
    if (inFlight > 0) log(`${service.name}: ${signal}, waiting up to ${service.drainTimeoutMs / 1000} s for ${calls}`);
    service.drain(service.drainTimeoutMs).catch((error: unknown) => {
      log(`error: draining ${service.name}: ${String(error)}`);
      process.exit(1);
    });
  };
  onEndingSignal("SIGTERM", () => onSignal("SIGTERM"));
  onEndingSignal("SIGINT", () => onSignal("SIGINT"));
}
