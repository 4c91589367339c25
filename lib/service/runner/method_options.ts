import { CellError } from "../../base/mod.ts";
import { optionProblems, type WrittenOptions } from "../../schema/mod.ts";

const optionsOf = new WeakMap<object, WrittenOptions>();

/**
 * Attaches method options to a function without changing the function. Throws INVALID_ARGUMENT for unknown or
 * out-of-range options, and if the function already has options.
 */
export function setMethodOptions(fn: object, options: WrittenOptions): void {
  if (typeof fn !== "function") {
    throw new CellError("INVALID_ARGUMENT", `method(options, fn): expected a function, found ${typeof fn}`);
  }
  if (typeof options !== "object" || options === null) {
    throw new CellError("INVALID_ARGUMENT", `method(options, fn): expected an object of options, found ${options}`);
  }
  if (optionsOf.has(fn)) {
    throw new CellError(
      "INVALID_ARGUMENT",
      "method(options, fn): this function has options already; give each method a function of its own",
    );
  }
  assertOptions("method(options, fn)", options);
  addMethodOptions(fn, options);
}

/** Throws INVALID_ARGUMENT for options that are unknown or out of their bounds. `giver` begins the message. */
export function assertOptions(giver: string, options: object): void {
  const [problem] = optionProblems(options);
  if (problem !== undefined) throw new CellError("INVALID_ARGUMENT", `${giver}: ${problem.message}`);
}

/** Adds valid options to those that a function has. */
export function addMethodOptions(fn: object, options: WrittenOptions): void {
  optionsOf.set(fn, { ...optionsOf.get(fn), ...options });
}

/** The options that a function was given. */
export function methodOptionsOf(fn: object): WrittenOptions | undefined {
  return optionsOf.get(fn);
}
