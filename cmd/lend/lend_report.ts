import { formatPercentage, formatSize } from "../../lib/base/mod.ts";
import type { Lending } from "../../lib/service/agent_api/mod.ts";
import type { Reach } from "../../lib/service/open_port/mod.ts";
import { sayReach } from "../registry/port_reach.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { printLines } from "../terminal/stdout.ts";
import { leftColumns, titledTable } from "../terminal/table.ts";
import { warn } from "../terminal/warn.ts";

/** How the agent stands in for each controller of the kernel. */
const WATCHES: { readonly [limit: string]: string } = {
  memory: "memory: a service is killed after it has used too much, and hostile code can hide some in the kernel",
  cpu: "CPU: a service is paused after it has used too much",
  pids: "threads: a service is killed after it has started too many",
};

/** The text to which the owner consents. */
export function watchedText(watched: readonly string[]): string {
  return [
    "No control group enforces these limits here (see cell doctor). The agent can only watch them, ten times a second:",
    ...watched.map((limit) => `  ${WATCHES[limit] ?? limit}`),
  ].join("\n");
}

/** Prints each lending with its services, and the lines with which its author vouches for this host. */
export async function printLendings(lendings: readonly (Lending & { readonly reach: Reach | null })[]): Promise<void> {
  await printLines(lendings.flatMap((lending, index) => [...index > 0 ? [""] : [], ...linesOf(lending)]));
  warn(lendings.flatMap(({ author, problem }) => problem === null ? [] : `${author}: ${problem}`));
  for (const [, [first]] of Map.groupBy(lendings.flatMap(({ reach }) => reach ?? []), ({ text }) => text)) {
    sayReach(first!);
  }
}

function linesOf({ author, limits, isForSamples, host, watched, services }: Lending): string[] {
  const title =
    `${author}${isForSamples ? ", for samples only" : ""}: ${formatSize(limits.memoryBytes)} of memory, ${
      formatPercentage(limits.cpuShare)
    } CPU, ` +
    `${formatSize(limits.diskBytes)} of disk${watched.length > 0 ? ` (only watched: ${watched.join(", ")})` : ""}`;
  const vouchLine = (service: string): string => `  cell registry vouch ${service} ${host} --for 1y`;
  if (services.length === 0 && !isForSamples) {
    return [title, `${author} has no open service yet. To vouch for this host:`, vouchLine("SERVICE")];
  }
  const rows = services.map((
    { service, release, state, instances, isVouched, reason },
  ) => [service, String(release ?? "-"), state, String(instances), isVouched ? "yes" : "no", reason ?? ""]);
  const unvouched = services.filter(({ isVouched, state }) => !isForSamples && !isVouched && state !== "not lent");
  return [
    title,
    ...titledTable(leftColumns(["SERVICE", "RELEASE", "STATE", "INSTANCES", "VOUCHED", "NOTE"]), rows, stdoutStyle()),
    ...unvouched.length > 0 ? [`Callers come once ${author} vouches for this host:`] : [],
    ...unvouched.map(({ service }) => vouchLine(service)),
  ];
}
