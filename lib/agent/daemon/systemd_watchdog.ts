/**
 * Has systemd kill and restart an agent whose event loop hangs.
 *
 * The agent turns the watchdog on itself, and off before it executes a binary. With `WatchdogSec` in the unit, systemd
 * would kill an older binary, which never reports, once in each period. So the unit only sets `WATCHDOG_USEC`.
 */
import { logFailure, SECOND } from "../../base/mod.ts";
import { notifySystemd } from "../../host/sys/mod.ts";

/** The longest pause between two reports, so that a stall may last for nearly the whole period. */
const REPORT_MS_MAX = 10 * SECOND;

/** Reports to systemd until the result is disposed. Does nothing unless the unit asks for a watchdog. */
export function startWatchdog(log: (line: string) => void): Disposable | undefined {
  const periodMicros = wantedPeriodMicros();
  if (periodMicros === undefined) return undefined;
  const report = (): void => tell(`WATCHDOG_USEC=${periodMicros}\nWATCHDOG=1`, log);
  report();
  const timer = setInterval(report, Math.min(REPORT_MS_MAX, periodMicros / 1000 / 4)).unref();
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

/** Turns the watchdog off until the next report: of the next binary, or of this one if the `exec` fails. */
export function suspendWatchdog(log: (line: string) => void): void {
  if (wantedPeriodMicros() !== undefined) tell("WATCHDOG_USEC=0", log);
}

/** Reads the variables of sd_watchdog_enabled(3). */
function wantedPeriodMicros(): number | undefined {
  const { WATCHDOG_USEC: period = "", WATCHDOG_PID: pid = process.pid } = process.env;
  return /^[1-9]\d{0,14}$/.test(period) && Number(pid) === process.pid ? Number(period) : undefined;
}

function tell(assignments: string, log: (line: string) => void): void {
  logFailure(log, "warn: reporting to the watchdog of systemd", () => notifySystemd(assignments));
}
