/**
 * Returns the address to bind for the configured `host`. "::" means all addresses, and falls back to "0.0.0.0" without
 * IPv6.
 */
export async function bindAddress(host: string): Promise<string> {
  if (host !== "::") return host;
  try {
    (await Bun.udpSocket({ hostname: host })).close();
    return host;
  } catch {
    return "0.0.0.0";
  }
}
