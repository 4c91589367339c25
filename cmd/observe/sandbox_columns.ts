import type { InstanceLimit, InstanceSandbox } from "../../lib/service/agent_api/mod.ts";
import { counted, MIB } from "../../lib/base/mod.ts";
import type { ItemColumn } from "../terminal/table.ts";

/**
 * A process in `cell ps --wide`. `sandbox` is null for a built-in role, for a service under `cell run`, and for an
 * instance that is down.
 */
export interface WithSandbox {
  readonly instance: string;
  readonly pid: number | null;
  readonly sandbox?: InstanceSandbox | null;
}

/** The columns that `--wide` adds. */
export const SANDBOX_COLUMNS: readonly ItemColumn<WithSandbox>[] = [
  { title: "SANDBOX", align: "left", cell: ({ pid, sandbox }) => sandbox?.level ?? (pid === null ? "-" : "none") },
  { title: "FILES", align: "left", cell: ({ pid, sandbox }) => sandbox?.view ?? (pid === null ? "-" : "machine") },
  { title: "NETWORK", align: "left", cell: ({ pid, sandbox }) => sandbox?.network ?? (pid === null ? "-" : "all") },
  { title: "LIMITS", align: "left", cell: ({ sandbox }) => sandbox ? limitsText(sandbox) : "-" },
];

const ENFORCERS: { readonly [keeper in InstanceLimit["keeper"]]: string } = {
  cgroup: "cgroup",
  agent: "watched",
  nobody: "not kept",
};

/** Adds each process's sandbox. Returns the processes unchanged if `sandboxes` is undefined. */
export function withSandboxes<T extends { readonly instance: string }>(
  processes: T[],
  sandboxes: readonly InstanceSandbox[] | undefined,
): (T & Pick<WithSandbox, "sandbox">)[] {
  if (sandboxes === undefined) return processes;
  const byInstance = new Map(sandboxes.map((sandbox) => [sandbox.instance, sandbox]));
  return processes.map((process) => ({ ...process, sandbox: byInstance.get(process.instance) ?? null }));
}

function limitsText(sandbox: InstanceSandbox): string {
  const limit = (found: InstanceLimit | null, format: (value: number) => string): string[] =>
    found === null ? [] : [`${format(found.value)} (${ENFORCERS[found.keeper]})`];
  const limits = [
    ...limit(sandbox.memoryBytes, (bytes) => `${Math.round(bytes / MIB)} MiB`),
    ...limit(sandbox.cpuShare, (share) => `${Number((share * 100).toFixed(1))}% CPU`),
    ...limit(sandbox.processes, (count) => counted(count, "process", "processes")),
  ];
  return limits.join(", ") || "-";
}

/** Returns a line for each missing sandbox protection, with the affected instances. */
export function gapNotes(processes: readonly (WithSandbox & { readonly node?: string })[]): string[] {
  const gaps = processes.flatMap(({ node, instance, sandbox }) =>
    (sandbox?.gaps ?? []).map((gap) => ({ gap, name: node === undefined ? instance : `${node}/${instance}` }))
  );
  return [...Map.groupBy(gaps, ({ gap }) => gap)].map(([gap, all]) =>
    `${all.map(({ name }) => name).join(", ")}: ${gap}`
  );
}
