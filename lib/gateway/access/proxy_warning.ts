import { quoted } from "../http_mapping/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";

/** Headers that proxies add. */
const FORWARDING = ["x-forwarded-for", "x-forwarded-proto", "x-forwarded-host", "x-real-ip", "forwarded", "via"];

/** Notices a proxy that publishes the whole gateway without tokens. */
export class ProxyWarning {
  /**
   * Empty until a proxy forwards a request without a token. From then on it holds the warning about that, until the
   * process ends.
   */
  readonly warnings: string[] = [];

  constructor(private readonly log: (line: string) => void) {}

  get findings(): KnownFinding[] {
    return this.warnings.map((text) => ({ code: "proxy-without-tokens", text }));
  }

  /**
   * Warns once if a request came through a proxy. Call it for requests that were admitted without a token, and whose
   * Host names no service.
   */
  onOpenRequest({ headers }: Request): void {
    if (this.warnings.length > 0 || !isForwarded(headers)) return;
    const warning =
      `a proxy forwards requests without a token to the whole gateway (Host ${quoted(headers.get("host") ?? "")}): ` +
      "its clients can call all services and read their logs. Have it send one service's name as Host, " +
      "or set tokens = true in [gateway] of node.toml. Then restart the gateway.";
    this.warnings.push(warning);
    this.log(`warn: ${warning}`);
  }
}

/**
 * Whether a proxy forwarded a request. nginx adds no header by default, but sends `Connection: close`, which no browser
 * does.
 */
function isForwarded(headers: Headers): boolean {
  return FORWARDING.some((name) => headers.has(name)) ||
    (headers.get("connection") === "close" && headers.get("user-agent")?.startsWith("Mozilla/") === true);
}
