import type { WrittenOptions } from "../../schema/mod.ts";
import { addMethodOptions } from "./method_options.ts";

/** Returns the function that stands for a method with `shardBy`. */
export function keyedMethod(fn: object, options: WrittenOptions): (...args: unknown[]) => unknown {
  function keyed(this: unknown, ...args: unknown[]): unknown {
    return (fn as (...args: unknown[]) => unknown).apply(this, args);
  }
  addMethodOptions(keyed, options);
  return keyed;
}
