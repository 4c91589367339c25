import { CellError, didYouMean, withReason } from "../../base/mod.ts";
import type { LocalTransport } from "../../shm/mod.ts";

/**
 * The transport by which a client reaches instances. "auto" chooses the fastest. For local instances that is a Unix
 * socket, which switches to shared memory once it is in use, if possible. For other nodes it is the faster of QUIC and
 * TLS over TCP, or TLS relayed by the node's agent if there is no direct path. The other values force a transport:
 * "uds" and "shm" reach only this machine; "quic" and "tls" (direct or relayed) use the network even for local
 * instances.
 */
export type TransportChoice = LocalTransport | "quic" | "tls";

/** The environment variable that sets the transport of clients that do not choose one. */
export const TRANSPORT_VARIABLE = "CELL_TRANSPORT";

const CHOICES: readonly TransportChoice[] = ["auto", "uds", "shm", "quic", "tls"];

/**
 * Returns the transport from `option`, or else from the environment, or else "auto". Throws INVALID_ARGUMENT for an
 * invalid value, naming its source.
 */
export function chooseTransport(option?: unknown): TransportChoice {
  if (option !== undefined) return parseTransport(option, "the option transport");
  const variable = process.env[TRANSPORT_VARIABLE];
  return variable === undefined || variable === "" ? "auto" : parseTransport(variable, TRANSPORT_VARIABLE);
}

/** Parses a transport's name. `what` names the source of the value in the error. */
export function parseTransport(given: unknown, what: string): TransportChoice {
  const choice = CHOICES.find((name) => name === given);
  if (choice !== undefined) return choice;
  const error = new CellError(
    "INVALID_ARGUMENT",
    `${what}: expected uds, shm, quic, tls or auto, found ${show(given)}`,
  );
  throw what === TRANSPORT_VARIABLE ? withReason(error, { kind: "transport-variable" }) : error;
}

function show(given: unknown): string {
  if (typeof given !== "string") return given === null ? "null" : typeof given;
  const near = didYouMean(given, CHOICES);
  return JSON.stringify(given) + (near === "" ? "" : `.${near}`);
}
