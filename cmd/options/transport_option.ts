import { CellError, hasReason, UsageError } from "../../lib/base/mod.ts";
import { parseTransport, type TransportChoice, type TransportInUse } from "../../lib/rpc/routing/mod.ts";
import { isAnswered } from "../command/exit_code.ts";
import { asUsage } from "./as_usage.ts";

/** The help text of `--transport`. */
export const TRANSPORT_OPTION_TEXT = "uds (Unix socket), shm, quic, tls or auto";

const TEXTS: { readonly [transport in TransportInUse]: string } = {
  uds: "a unix socket",
  shm: "shared memory",
  memory: "memory of this process",
  quic: "QUIC",
  tls: "TLS",
  relay: "a relay",
  mixed: "several transports",
};

/** Returns a transport's name for messages, to follow the word "over". */
export function transportText(transport: TransportInUse): string {
  return TEXTS[transport];
}

/** Parses the value of `--transport`. Throws UsageError. */
export function parseTransportOption(text: string): TransportChoice {
  return asUsage(() => parseTransport(text, "--transport"));
}

/**
 * Converts an error about an invalid CELL_TRANSPORT to a UsageError, as for `--transport`. Returns other errors
 * unchanged.
 */
export function asTransportUsage(error: unknown): unknown {
  return error instanceof CellError && hasReason(error, "transport-variable") && !isAnswered(error)
    ? new UsageError(error.message)
    : error;
}
