import { START_EXTENSIONS_MAX } from "../core/mod.ts";
import { MachineStalls, type MachineStallsOptions } from "./machine_stalls.ts";

/** Sets a timeout for a process. Like that of a start, it grows by the time in which the machine did not run the process. */
export function setRunTimeout(
  machine: Pick<MachineStallsOptions, "bootMs" | "isWorking" | "treeCpuMs">,
  pid: number,
  timeoutMs: number,
  onTimeout: () => void,
): Disposable {
  let pids = [pid];
  let lostMs = 0;
  let grantedMs = 0;
  let timer = setTimeout(extendOrExpire, timeoutMs);
  new MachineStalls({ ...machine, pidsOf: () => pids, onLost: (_, moreMs) => lostMs += moreMs }).watch(String(pid));

  function extendOrExpire(): void {
    const owedMs = Math.floor(Math.min(lostMs, START_EXTENSIONS_MAX * timeoutMs)) - grantedMs;
    grantedMs += owedMs;
    if (owedMs > 0) timer = setTimeout(extendOrExpire, owedMs);
    else onTimeout();
  }

  return {
    [Symbol.dispose](): void {
      pids = [];
      clearTimeout(timer);
    },
  };
}
