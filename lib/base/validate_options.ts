import { CellError } from "./errors.ts";

type NumberName<Options> = { [Name in keyof Options]: Options[Name] extends number ? Name : never }[keyof Options];

/**
 * The minimum and maximum of each numeric option. Options whose name ends in `Ms` are milliseconds; all others must be
 * integers.
 */
export type Bounds<Options> = { readonly [Name in NumberName<Options>]: readonly [minimum: number, maximum: number] };

/**
 * Merges `given` over `defaults` and checks the bounds. Throws INVALID_ARGUMENT with a message that names `what`, the
 * option and its bounds.
 */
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
