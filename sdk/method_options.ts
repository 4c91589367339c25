import type { MethodOptions, Workflow } from "cell";
import { keyedMethod, setMethodOptions, workflowMethod } from "../lib/service/mod.ts";

/** Gives an exported function options, and returns the method. Throws INVALID_ARGUMENT for options that cannot be. */
// deno-lint-ignore ban-types -- as below
export function method<F extends Function>(options: MethodOptions & { workflow: true }, fn: F): Workflow<F>;
// deno-lint-ignore ban-types -- a function type with parameters would give its `any` to those that have no annotation
export function method<F extends Function>(options: MethodOptions, fn: F): F;
export function method(options: MethodOptions, fn: object): object {
  setMethodOptions(fn, options);
  if (options.workflow) return workflowMethod(fn, options);
  return options.shardBy === undefined ? fn : keyedMethod(fn, options);
}
