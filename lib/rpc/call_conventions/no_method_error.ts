import { type CellError, didYouMean, notStartedError, withReason } from "../../base/mod.ts";
import type { Schema } from "../../schema/mod.ts";

/** The error for a call of a method that a service lacks. */
export function noMethodError({ name, methods }: Schema, method: string): CellError {
  const message = `${name} has no method ${method}.${didYouMean(method, Object.keys(methods))}`;
  const error = notStartedError("NOT_FOUND", message);
  return withReason(error, { kind: "no-method", service: name });
}
