import { isIPv6 } from "node:net";
import { ANY_HOSTS, formatAddress, notStartedError, PathTimer, toCellError } from "../../base/mod.ts";
import { resolveHost } from "./address.ts";
import { type DialQuicOptions, OutboundHandshake } from "./outbound_handshake.ts";
import { withDialEndpoint } from "./dial_endpoint.ts";
import { DEFAULT_QUIC_OPTIONS, type QuicOptions } from "./quic_options.ts";
import type { QuicLink } from "./quic_link.ts";
import { loadQuic } from "./runtime_bindings.ts";
import { connectOptions } from "./session_options.ts";
import { checkRoute } from "./route_check.ts";

/**
 * The maximum number of attempts when a handshake ends without an error. The runtime sometimes ends a handshake that
 * way if the process is paused for a second, as on an overloaded machine.
 */
export const HANDSHAKES_MAX = 3;

/**
 * Connects to an instance over QUIC, and resolves when both sides are authenticated. Throws UNAUTHENTICATED if either
 * side refuses the other, UNAVAILABLE if nobody or the wrong instance answers, and CANCELLED if `signal` aborts. After
 * an error, no frame has been sent.
 */
export async function dialQuic(given: DialQuicOptions, begin: Begin = connect): Promise<QuicLink> {
  const options = { ...DEFAULT_QUIC_OPTIONS, ...given.options };
  const timeoutMs = given.timeoutMs ?? options.handshakeMs;
  let handshake = new OutboundHandshake(given, options);
  using _timer = new PathTimer(timeoutMs, "handshake", () => given.rttMs?.(), (waitedMs) => handshake.giveUp(waitedMs));
  const onAbort = () => handshake.cancel();
  given.signal?.addEventListener("abort", onAbort);
  if (given.signal?.aborted) onAbort();
  try {
    for (let handshakes = 1;; handshakes++) {
      const current = handshake;
      begin(given, options, current).catch((error) => current.fail(toCellError(error, "INTERNAL")));
      try {
        return await current.done;
      } catch (error) {
        if (!current.hasEndedSilently || handshakes === HANDSHAKES_MAX) throw error;
      }
      handshake = new OutboundHandshake(given, options);
    }
  } finally {
    given.signal?.removeEventListener("abort", onAbort);
  }
}

/** Starts the QUIC session for `handshake` by sending its first packet. */
export type Begin = (given: DialQuicOptions, options: QuicOptions, handshake: OutboundHandshake) => Promise<void>;

async function connect(given: DialQuicOptions, options: QuicOptions, handshake: OutboundHandshake): Promise<void> {
  const [quic, host] = await Promise.all([loadQuic(), resolveHost(given.host)]);
  // Check the route first, because the runtime does not report a packet that the kernel refuses.
  const route = await checkRoute(host, given.port);
  if (handshake.isSettled) return;
  if ("problem" in route) {
    throw notStartedError(
      "UNAVAILABLE",
      `connecting to ${formatAddress(host, given.port)} by QUIC: this machine cannot send there (${route.problem})`,
    );
  }
  const credentials = given.credentials();
  const anyHost = isIPv6(host) ? "::" : "0.0.0.0";
  const session = await withDialEndpoint(
    quic,
    ANY_HOSTS.has(given.ownHost ?? anyHost) ? anyHost : route.source,
    (endpoint) => quic.connect(formatAddress(host, given.port), connectOptions(endpoint, credentials, options)),
  );
  handshake.begin(session, credentials);
}
