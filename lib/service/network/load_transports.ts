/** Loads the network transports lazily, so that a process without a network does not pay for them. */
export function loadTransports(): Promise<typeof import("./transports.ts")> {
  return import("./transports.ts");
}

/** Loads the code for relayed pipes lazily. */
export function loadRelay(): Promise<typeof import("./relayed_pipe.ts")> {
  return import("./relayed_pipe.ts");
}
