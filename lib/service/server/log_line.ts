import { CellError, orElse } from "../../base/mod.ts";
import type { ServerLogEntry } from "../../rpc/mod.ts";
import { errorDetails } from "../errors/mod.ts";

/** The properties of Cell's own errors that the log omits, because the message covers them where they matter. */
const TOLD = ["code", "retryable"];

/** A log entry as text: one line, then what explains its error. Undefined for entries that are for debugging. */
export function logLine({ level, message, method, error }: ServerLogEntry): string | undefined {
  if (level === "debug") return undefined;
  const about = method === undefined || message.includes(method) ? "" : `${method}: `;
  const why = error === undefined || message.includes(error.message) ? "" : `: ${error.name}: ${error.message}`;
  return [`${level}: ${about}${message}${why}`, ...(error === undefined ? [] : explain(error))].join("\n");
}

function explain(error: Error): string[] {
  const details = (): string[] => errorDetails(error, undefined, error instanceof CellError ? TOLD : []);
  return orElse(details, ["  the error has more, which cannot be shown"]);
}
