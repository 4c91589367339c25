import { didYouMean } from "../../base/mod.ts";

/** The decorators of "cell". */
export const DECORATORS = ["EventHandler", "ShardBy", "ResourceRequirements"] as const;
/** One of `DECORATORS`. */
export type DecoratorName = (typeof DECORATORS)[number];

/** The fields of `@ResourceRequirements`. `timeout` is another spelling of `timeoutMs`. */
const REQUIREMENTS = ["cpu", "memory", "priority", "expectedMs", "timeoutMs", "timeout", "maxConcurrency"];

/**
 * Converts a decorator's arguments to options of `method`, or returns an error message. The source reader and the
 * run-time decorators both use it, so they cannot differ.
 */
export function decoratorOptions(
  name: DecoratorName,
  args: readonly unknown[],
): { [option: string]: unknown } | string {
  const [first, ...others] = args;
  if (name === "ResourceRequirements") {
    if (!isObject(first)) return '@ResourceRequirements takes an object, such as { cpu: 0.5, memory: "256MB" }';
    const unknown = Object.keys(first).find((field) => !REQUIREMENTS.includes(field));
    if (unknown !== undefined) {
      return `@ResourceRequirements has no field ${unknown}.${didYouMean(unknown, REQUIREMENTS)}`;
    }
    const { cpu, memory, timeout, ...options } = first;
    return {
      ...((cpu ?? memory) !== undefined && { needs: { cpu, memory } }),
      ...(timeout !== undefined && { timeoutMs: timeout }),
      ...options,
    };
  }
  if (first === undefined) return `@${name} takes the name of ${name === "ShardBy" ? "a field" : "an event"}`;
  const last = others.at(-1);
  const options = isObject(last) ? last : {};
  const values = isObject(last) ? others.slice(0, -1) : others;
  if (name === "ShardBy") return { ...options, shardBy: first, ...(values.length > 0 && { only: values.flat() }) };
  return values.length > 0 ? "@EventHandler takes one event; write a method for each" : { ...options, on: first };
}

function isObject(value: unknown): value is { [field: string]: unknown } {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
