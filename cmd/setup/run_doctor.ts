import { pollWithin, SECOND } from "../../lib/base/mod.ts";
import { AS_AGENT } from "./host_facts.ts";
import type { HostShell } from "./host_shell.ts";
import { AGENT_BINARY } from "../remote/setup_layout.ts";

/** How often to try `cell doctor`. On a slow board, checks time out while the new agent starts its services. */
const DOCTOR_ATTEMPTS = 3;
/** The checks that warn while a new member receives the cluster's records and starts its share of the services. */
const SETTLING_CHECKS = ["services", "placement"];
const SETTLE_MS_MAX = 20 * SECOND;
const SETTLE_POLL_MS = 1 * SECOND;

/** The output of `cell doctor`. */
export interface DoctorResult {
  readonly hasPassed: boolean;
  readonly lines: readonly string[];
}

/** Runs `cell doctor` on a host. With `hasJoined`, the node gets some time to start its services. */
export async function runDoctor(
  shell: Pick<HostShell, "runAsRoot">,
  { isJson, hasJoined }: { readonly isJson: boolean; readonly hasJoined: boolean },
): Promise<DoctorResult> {
  const script = `for attempt in $(seq ${DOCTOR_ATTEMPTS}); do
  code=0; found=$(${AS_AGENT} ${AGENT_BINARY} doctor ${isJson ? "--json" : ""}) && break || code=$?
done
[ -n "$found" ]; printf '%s\\n%s' $code "$found"`;
  const run = async (): Promise<DoctorResult> => {
    const [code, ...lines] = (await shell.runAsRoot(script)).split("\n");
    return { hasPassed: code === "0", lines };
  };
  const isSettled = ({ lines }: DoctorResult): boolean =>
    !hasJoined || !warningChecks(lines, isJson).some((name) => SETTLING_CHECKS.includes(name));
  return await pollWithin(SETTLE_MS_MAX, run, isSettled, { intervalMs: SETTLE_POLL_MS });
}

function warningChecks(lines: readonly string[], isJson: boolean): string[] {
  if (!isJson) return lines.flatMap((line) => /^warn {2}(.+?) {2}/.exec(line)?.[1] ?? []);
  const findings: { name: string; status: string }[] = JSON.parse(lines.join(""));
  return findings.filter(({ status }) => status === "warn").map(({ name }) => name);
}
