import { formatInstanceId } from "../../host/home/mod.ts";
import type { CrashReport } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import type { Crash, ProgramReport } from "../../service/proxy_protocol/mod.ts";
import type { InstanceView } from "../core/mod.ts";
import type { Supervisor } from "../supervisor/mod.ts";
import { crashVerdict } from "./crash_verdict.ts";

/** Reports the crashes of an instance and its sidecars in the last `withinMs`, and earlier ones that go on. */
export function crashReports(
  supervisor: Supervisor,
  view: InstanceView,
  program: ProgramReport | undefined,
  withinMs: number,
): CrashReport[] {
  if (view.state === "draining") return [];
  const instance = formatInstanceId(view.id);
  const reports = (program?.sidecars ?? []).map(({ name, reason, crashes, upMs }): CrashReport => (
    { instance, sidecar: name, reason, lines: [], ...judge(crashes, upMs, withinMs) }
  ));
  const own = supervisor.crashes.of(view);
  if (own !== undefined) {
    const nowMs = supervisor.now();
    const crashes = own.ends.map(({ atMs, upMs }) => ({ agoMs: nowMs - atMs, upMs }));
    const judged = judge(crashes, supervisor.workers.uptimeMs(view, nowMs), withinMs);
    const isRepeating = judged.isRepeating || view.state === "crash-looping";
    reports.unshift({ instance, reason: own.reason, lines: [...own.lines], ...judged, isRepeating });
  }
  return reports.filter(({ count, isRepeating }) => count > 0 || isRepeating);
}

/** Finds the processes that look healthy between their crashes. A crash loop has a finding of its own. */
export function crashFindings(supervisor: Supervisor, programs: ReadonlyMap<string, ProgramReport>): KnownFinding[] {
  return supervisor.core.instances().filter(({ state }) => state !== "crash-looping").flatMap((view) =>
    crashReports(supervisor, view, programs.get(formatInstanceId(view.id)), 0).filter((one) => one.isRepeating)
      .map(({ instance, sidecar, reason }): KnownFinding => {
        const subject = sidecar === undefined ? instance : `${instance}'s sidecar ${sidecar}`;
        const text = `${subject} keeps crashing: ${reason}`;
        return { code: "keeps-crashing", service: view.id.service, subject, text };
      })
  );
}

function judge(
  crashes: readonly Crash[],
  upMs: number | null,
  withinMs: number,
): Pick<CrashReport, "count" | "isRepeating" | "isUndecided"> {
  const verdict = crashVerdict(crashes, upMs);
  return {
    count: crashes.filter(({ agoMs }) => agoMs <= withinMs).length,
    isRepeating: verdict === "repeating",
    isUndecided: verdict === "undecided",
  };
}
