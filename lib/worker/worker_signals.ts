import { counted, orElse, SECOND } from "../base/mod.ts";
import { DRAINING_NAME, setProcessName } from "../host/sys/mod.ts";
import { callHandlersAfter, type RunningService } from "../service/mod.ts";

/** A shell's exit code for a process that SIGTERM ended. */
const EXIT_TERMINATED = 143;

/** Controls a worker's signal handling. */
export interface Signals {
  /** Whether SIGTERM has come. */
  isDraining(): boolean;
  /**
   * Registers `stop` for a worker that has clients before it serves. Until it serves, SIGTERM awaits `stop` before
   * exiting.
   */
  onEarlyStart(stop: () => Promise<void>): void;
  /** From now on SIGTERM drains this service. */
  onServing(service: RunningService): void;
}

/**
 * Installs the worker's signal handlers. SIGTERM ends a starting worker and drains a serving one. A second SIGTERM ends
 * the worker at once. SIGINT is ignored. During the drain, `mayGoOn` says whether calls in flight may outlast the
 * service's `drainTimeoutMs`, as they may when the service scales in.
 */
export function handleSignals(note: (line: string) => void, mayGoOn: () => Promise<boolean>): Signals {
  let serving: RunningService | undefined;
  let stopEarly: (() => Promise<void>) | undefined;
  let isDraining = false;
  process.on("SIGINT", () => {});
  process.on("SIGTERM", () => {
    if (serving === undefined) {
      note("stopped before it was ready");
      if (stopEarly === undefined || isDraining) process.exit(0);
      isDraining = true;
      return void stopEarly().finally(() => process.exit(0));
    }
    if (isDraining) {
      note("SIGTERM again, ending at once");
      process.exit(EXIT_TERMINATED);
    }
    isDraining = true;
    orElse(() => setProcessName(DRAINING_NAME), undefined);
    const { inFlight, drainTimeoutMs } = serving;
    const calls = `${counted(inFlight, "call")} in flight`;
    if (inFlight > 0) note(`draining, waiting up to ${drainTimeoutMs / SECOND} s for ${calls}`);
    let isTold = false;
    const asking = async (): Promise<boolean> => {
      if (!await mayGoOn()) return false;
      if (!isTold) note("the service is scaling in, so the calls of this instance get more time");
      return isTold = true;
    };
    serving.drain(drainTimeoutMs, asking).catch((error: unknown) => {
      note(`draining failed: ${String(error)}`);
      process.exit(1);
    });
  });
  return {
    isDraining: () => isDraining,
    onEarlyStart: (stop) => void (stopEarly = stop),
    onServing(service) {
      callHandlersAfter(service.stopped);
      serving = service;
    },
  };
}
