import type { MethodOptions, Workflow } from "cell";
import { keyedMethod, setMethodOptions, workflowMethod } from "../lib/service/mod.ts";

/** Gives an exported function options, and returns the method. Throws INVALID_ARGUMENT for options that cannot be. */
export function method<Args extends unknown[], Result>(
  options: MethodOptions & { workflow: true },
  fn: (...args: Args) => Result,
): Workflow<Args, Awaited<Result>>;
// deno-lint-ignore ban-types -- a function type with parameters would give its `any` to those that have no annotation
export function method<F extends Function>(options: MethodOptions, fn: F): F;
export function method(options: MethodOptions, fn: object): object {
  setMethodOptions(fn, options);
  if (options.workflow) return workflowMethod(fn, options);
  return options.shardBy === undefined ? fn : keyedMethod(fn, options);
}
