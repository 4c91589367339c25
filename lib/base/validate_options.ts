import { CellError } from "./errors.ts";

type NumberName<Options> = { [Name in keyof Options]: Options[Name] extends number ? Name : never }[keyof Options];

/** By option: the smallest and the largest value. Those whose name ends in `Ms` are milliseconds, all others whole numbers. */
export type Bounds<Options> = { readonly [Name in NumberName<Options>]: readonly [minimum: number, maximum: number] };

/** The defaults with `given` in their place. Throws INVALID_ARGUMENT naming the option of `what` and its bounds. */
export function validateOptions<Options extends object>(
  what: string,
  defaults: Options,
  given: Partial<Options>,
  bounds: Bounds<Options>,
): Options {
  const options = { ...defaults, ...given };
  for (const name of Object.keys(bounds) as NumberName<Options>[]) {
    const [minimum, maximum] = bounds[name];
    const value = options[name] as number;
    const isTime = String(name).endsWith("Ms");
    if (value >= minimum && value <= maximum && (isTime || Number.isInteger(value))) continue;
    const unit = isTime ? "milliseconds" : "a whole number";
    throw optionError(`${what} option ${String(name)}`, `${unit} from ${minimum} to ${maximum}`, value);
  }
  return options;
}

/** The error for an option that breaks a rule. */
export function optionError(option: string, expected: string, found: unknown): CellError {
  return new CellError("INVALID_ARGUMENT", `${option}: expected ${expected}, found ${found}`);
}
