/**
 * Returns 4 or 6 for an IP address, and 0 for other text. Loads `node:net` on first use, because an import would cost
 * every service instance 1 MB.
 */
export function ipVersion(text: string): number {
  return process.getBuiltinModule("node:net").isIP(text);
}
