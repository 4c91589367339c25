import { availableParallelism } from "node:os";
import { ruleFlaw, RULES, type ScalingRules } from "../../service/scaling_rules/mod.ts";
import { type CellError, counted, didYouMean, MIB, notStartedError } from "../../base/mod.ts";
import type { Schema, Type } from "../../schema/mod.ts";

/** The service against which scaling rules are validated. */
export interface RuleSubject {
  readonly schema: Schema;
  readonly maxReplicas: number | undefined;
  /** The memory of a fresh instance, if one of this code has run here. */
  readonly idleMemoryBytes?: number | undefined;
  /** The number of CPU cores. @default the cores of this machine */
  readonly cores?: number;
}

/** Throws INVALID_ARGUMENT, with the key of `cell.toml` and an example, for rules that cannot hold for a service. */
export function assertRulesFit(rules: ScalingRules, subject: RuleSubject): void {
  const { schema, maxReplicas, idleMemoryBytes, cores = availableParallelism() } = subject;
  const { cpuTarget, metric } = rules;
  const flaw = ruleFlaw(rules, maxReplicas);
  if (flaw !== undefined) throw refused(flaw.name, flaw.expected, JSON.stringify(rules[flaw.name]));
  if (cpuTarget !== undefined && cpuTarget > cores) {
    const expected = `at most ${cores * 100}% on a node with ${counted(cores, "core")}, such as "70%"`;
    throw refused("cpuTarget", expected, `"${Math.round(cpuTarget * 100)}%"`);
  }
  const metrics = Object.keys(schema.methods).filter((name) => isMetric(schema, name));
  if (metric !== undefined && !metrics.includes(metric)) {
    const why = Object.hasOwn(schema.methods, metric) ? "has another type" : `${schema.name} does not export`;
    const advice = didYouMean(metric, metrics) || " Write one like this: export function backlog(): number { ... }";
    const earlier =
      "\nIf the metric is left from an earlier deploy, a cell.toml without it removes it, also an empty one.";
    throw refused("metric", RULES.metric.expected, `${JSON.stringify(metric)}, which ${why}.${advice}${earlier}`);
  }
  const error = memoryRefusal(rules, idleMemoryBytes);
  if (error !== undefined) throw error;
}

/** Throws INVALID_ARGUMENT if a node's own service has `near`. */
export function assertNotNear(service: string, { nearMs }: ScalingRules): void {
  if (nearMs === undefined) return;
  const message = `deploying ${service}: near is for a service with placement. Write keep = 1 beside it`;
  throw notStartedError("INVALID_ARGUMENT", message);
}

/** The error for a memory target that a fresh instance exceeds: it would start instances up to the maximum. */
export function memoryRefusal(
  { memoryTargetBytes }: ScalingRules,
  idleBytes: number | undefined,
): CellError | undefined {
  if (memoryTargetBytes === undefined || idleBytes === undefined || memoryTargetBytes > idleBytes) return undefined;
  const idle = Math.ceil(idleBytes / MIB);
  const expected = `more than the ${idle} MiB of an idle instance, such as "${2 ** Math.ceil(Math.log2(2 * idle))}MB"`;
  return refused("memoryTargetBytes", expected, `${Math.round(memoryTargetBytes / MIB)} MiB`);
}

function isMetric({ methods, types }: Schema, name: string): boolean {
  const isNumber = (type: Type): boolean =>
    type.kind === "ref"
      ? isNumber(types[type.name]!.type)
      : type.kind === "union"
      ? type.members.every((member) => member.kind !== "ref" && isNumber(member))
      : type.kind === "number" || type.kind === "integer" ||
        (type.kind === "literal" && typeof type.value === "number");
  const { params, result, resultStream } = methods[name]!;
  return params.every(({ optional, rest }) => optional || rest) && resultStream !== true && isNumber(result);
}

function refused(name: keyof ScalingRules, expected: string, found: string): CellError {
  const message = `cell.toml: [cell.biology] ${RULES[name].key}: expected ${expected}, found ${found}`;
  return notStartedError("INVALID_ARGUMENT", message);
}
