import { CellError } from "../../base/mod.ts";

/**
 * The error for a client that has disconnected or fallen silent before it authenticated. Healthy nodes do that: they
 * dial several addresses and transports at once, and keep only the fastest connection.
 */
export function abandonedHandshake(address: string, why = "the client disconnected during the handshake"): CellError {
  const message = `accepting a connection of ${address}: ${why}`;
  return new CellError("UNAUTHENTICATED", message, { data: { isAbandoned: true } });
}

/** The log line for a connection that a listener did not admit. It is a warning unless the client abandoned it. */
export function refusalLogLine({ message, data }: CellError): string {
  const { isAbandoned } = (data ?? {}) as { isAbandoned?: boolean };
  return isAbandoned ? message : `warn: ${message}`;
}
