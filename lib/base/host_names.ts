const LOCAL_NAME = /\.(?:localhost|local|home\.arpa|internal)$|^[\d.]+$|^[^.]+$/;

/** Whether a host is not a public DNS name: an IP address, a single label, or a name with a suffix for private use. */
export function isLocalName(host: string): boolean {
  return LOCAL_NAME.test(host);
}

/** Whether a host is a pattern such as `*.example.com`. */
export function isWildcard(host: string): boolean {
  return host.startsWith("*.");
}

/** The name of a wildcard certificate that covers a host: `*.example.com` for `shop.example.com`. */
export function wildcardOf(host: string): string {
  return host.replace(/^[^.]+\./, "*.");
}
