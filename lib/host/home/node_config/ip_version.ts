/**
 * 4 or 6 for an IP address, 0 for any other text. `node:net` is loaded by the first question: an import would cost each
 * instance of a service 1 MB, and most never ask.
 */
export function ipVersion(text: string): number {
  return process.getBuiltinModule("node:net").isIP(text);
}
