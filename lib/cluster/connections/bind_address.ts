/** The host to listen at where the settings name one. "::" is all addresses, and those of IPv4 where there is no IPv6. */
export async function bindAddress(host: string): Promise<string> {
  if (host !== "::") return host;
  try {
    (await Bun.udpSocket({ hostname: host })).close();
    return host;
  } catch {
    return "0.0.0.0";
  }
}
