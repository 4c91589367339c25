import { CellError, didYouMean, withReason } from "../../base/mod.ts";
import type { Schema } from "../../schema/mod.ts";

/** The error for a call of a method that a service lacks. Older versions of Cell read its words. */
export function noMethodError({ name, methods }: Schema, method: string): CellError {
  const message = `${name} has no method ${method}.${didYouMean(method, Object.keys(methods))}`;
  const error = new CellError("NOT_FOUND", message, { data: { started: false } });
  return withReason(error, { kind: "no-method", service: name });
}
