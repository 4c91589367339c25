import { toCellError } from "../../base/mod.ts";
import { parseValue, type ValueType } from "../../host/toml/mod.ts";

/** Returns why `cell.toml` would refuse a value, or undefined. */
export function problemOf(type: ValueType<unknown>, value: unknown): string | undefined {
  try {
    return void parseValue(type, value);
  } catch (error) {
    return toCellError(error).message;
  }
}
