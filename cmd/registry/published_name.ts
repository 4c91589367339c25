import { UsageError } from "../../lib/base/mod.ts";
import { parseServiceName } from "../options/service_name.ts";

/** Validates and returns NAME, AUTHOR/NAME or KEY/NAME. Throws UsageError for a path, a version or an invalid name. */
export function parsePublishedName(text: string): string {
  const shown = JSON.stringify(text);
  if (/^\s*[.~/]/.test(text)) {
    throw new UsageError(`${shown} is a path: expected NAME or AUTHOR/NAME. cell deploy runs a service from files`);
  }
  const service = text.slice(text.lastIndexOf("/") + 1).trim().toLowerCase();
  if (/.@/.test(service)) {
    throw new UsageError(
      `${shown}: write the name alone. install takes the newest release, or the one in cell.lock; verify has --release`,
    );
  }
  parseServiceName(service);
  return text;
}
