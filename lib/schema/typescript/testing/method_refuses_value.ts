import { GrowableBuffer } from "../../../base/mod.ts";
import { compileMethod } from "../../codec/mod.ts";
import type { Schema } from "../../types/schema.ts";

/** Whether a method does not take a value as its only argument. */
export function refuses(schema: Schema, method: string, value: unknown): boolean {
  try {
    compileMethod(schema, method).args.encode([value], new GrowableBuffer());
    return false;
  } catch {
    return true;
  }
}
