/** The ways to other nodes. The `mod.ts` of this module must not load them for processes that have no network. */
export function loadTransports(): Promise<typeof import("./transports.ts")> {
  return import("./transports.ts");
}

/** Pipes through relays, likewise. */
export function loadRelay(): Promise<typeof import("./relayed_pipe.ts")> {
  return import("./relayed_pipe.ts");
}
