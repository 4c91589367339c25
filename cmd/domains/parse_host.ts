import { UsageError } from "../../lib/base/mod.ts";
import { parseHosts } from "../../lib/package/mod.ts";

/** Parses a host name or a wildcard on the command line. */
export function parseHost(text: string): string {
  try {
    return parseHosts([text], "the host")[0]!;
  } catch {
    throw new UsageError(`expected a host such as shop.example.com or '*.example.com', found ${JSON.stringify(text)}`);
  }
}
