import { MS, nameList, pollWithin, SECOND } from "../../base/mod.ts";
import { programSettings } from "../../package/mod.ts";
import type { CrashReport } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { programEvents } from "../../service/proxy_protocol/mod.ts";
import { type Context, type DeployOptions, type PreviewedRelease, TaskProgress } from "../model/mod.ts";
import { crashFindings } from "./crash_findings.ts";
import { askReports, type NodeReport } from "./node_reports.ts";
import { unsavedDataFindings } from "./unsaved_data.ts";

/**
 * The uptime that a new worker has to reach. It counts as up after one second, so the verification sees a crash in the worker's
 * first 3.5 s. A larger value delays each first deploy of a worker by as much.
 */
const WATCH_MS = 2.5 * SECOND;
/** The longest wait to learn whether a process that has crashed once does so again. */
const WAIT_MS_MAX = 10 * SECOND;
const POLL_MS = 250 * MS;

/** The codes of the verification's findings about services. */
export const VERIFICATION_CODES: readonly KnownFinding["code"][] = ["crashed", "keeps-crashing", "data-outside-volume"];

/** The parts of a plan that the verification reads. */
export interface VerifiedPlan {
  readonly services: readonly (PreviewedRelease & { readonly action: string })[];
  readonly findings: readonly KnownFinding[];
  readonly options: DeployOptions;
  readonly beganAtMs: number;
}

/** Whether a release has a program that counts as up only because it runs: one without a port, or a sidecar. */
export function hasWorker({ built: { config } }: PreviewedRelease): boolean {
  const settings = programSettings(config);
  const { command, http, isTcp, image } = settings;
  if (command === undefined || programEvents(settings)?.handles["run"] !== undefined) return false;
  return (http === undefined && !isTcp) || Object.keys(image?.sidecars ?? {}).length > 0;
}

/** Verifies all services of an executed plan, also the unchanged ones. Returns the findings, and emits only progress. */
export async function verifyDeploy(context: Context, plan: VerifiedPlan): Promise<KnownFinding[]> {
  const { services, options, beganAtMs } = plan;
  // A worker that has had its trial, or has run before, is older than `watchMs`.
  const workers = services.filter(hasWorker).map(({ built }) => built.service);
  const watchMs = Math.min(options.observe ?? WATCH_MS, WATCH_MS);
  // A program that has crashed twice while its database started may run well now, so only a further crash counts.
  const firstCounts = new Map<string, number>();
  const mayRecover = (node: string | undefined, { instance, sidecar, count, isRepeating }: CrashReport): boolean =>
    isRepeating && count > 0 && count === firstCounts.getOrInsert([node, instance, sidecar].join(), count);
  const isOpen = ({ service, node, crashes, upMs }: NodeReport): boolean =>
    crashes.length > 0
      ? crashes.some((crash) => crash.isUndecided || mayRecover(node, crash))
      : workers.includes(service) && upMs !== null && upMs < watchMs;
  const names = services.map(({ built }) => built.service);
  using progress = new TaskProgress(context);
  const { reports, failure } = await pollWithin(
    WAIT_MS_MAX,
    () => askReports(context.agent, names, beganAtMs, services[0]?.nodePreviews?.keys().toArray()),
    ({ reports }) => {
      const open = [...new Set(reports.filter(isOpen).map(({ service }) => service))];
      if (open.length > 0) progress.update(`watching ${nameList(open)} for crashes`);
      return open.length === 0;
    },
    { intervalMs: POLL_MS },
  );
  const isNews = ({ service }: KnownFinding): boolean =>
    !plan.findings.some((told) => told.code === "files-discarded" && told.service === service);
  const text = `could not find out whether anything has crashed: ${failure}`;
  return [
    ...crashFindings(reports, options.on),
    ...unsavedDataFindings(reports).filter(isNews),
    ...failure === undefined ? [] : [{ code: "advice-unavailable", text } as const],
  ];
}
