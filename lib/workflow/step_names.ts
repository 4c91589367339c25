/** The names under which sleeps and waits are stored, and how a stored name is found among those of a source. */
import type { WorkflowShape } from "../schema/mod.ts";

/** The stored name of a sleep. */
export function sleepName(name: string): string {
  return `sleep ${name}`;
}

/** The stored name of a run's `count`-th wait for a signal. */
export function waitName(signal: string, count = 1): string {
  return count === 1 ? `wait ${signal}` : `wait ${signal} #${count}`;
}

/** The pattern among a source's steps that a stored name belongs to: its own, or else the longest that matches. */
export function patternOf({ steps }: WorkflowShape, stored: string): string | undefined {
  const name = stored.replace(/^(wait \S+) #\d+$/, "$1");
  if (Object.hasOwn(steps, name)) return name;
  return Object.keys(steps).filter((pattern) => matches(pattern, name)).sort((a, b) =>
    constantLength(b) - constantLength(a)
  )[0];
}

/**
 * The pattern in a later source of a step that was stored under `earlier`; undefined if the step is gone. A vaguer
 * pattern does not count, because the `*` of one computed name would hide the renaming of every other step.
 */
export function laterPatternOf(shape: WorkflowShape, stored: string, earlier: string): string | undefined {
  if (Object.hasOwn(shape.steps, earlier)) return earlier;
  const later = patternOf(shape, stored);
  return later !== undefined && constantLength(later) >= constantLength(earlier) ? later : undefined;
}

function constantLength(pattern: string): number {
  return pattern.replaceAll("*", "").length;
}

function matches(pattern: string, name: string): boolean {
  const [first, ...others] = pattern.split("*") as [string, ...string[]];
  const last = others.pop();
  if (last === undefined || !name.startsWith(first)) return false;
  let at = first.length;
  for (const part of others) {
    const found = name.indexOf(part, at);
    if (found === -1) return false;
    at = found + part.length;
  }
  return name.length - last.length >= at && name.endsWith(last);
}
