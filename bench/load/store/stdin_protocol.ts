/** What the client program of the consensus cases is asked, a line of its stdin each. */
export type StoreRequest = { readonly side: StoreSide } & (LoadRequest | OutageRequest | FillRequest | PressRequest);

/** "floor": a file, which knows writes only. */
export type StoreSide = "ours" | "etcd" | "floor";

/** So many clients that each wait for their answer before the next call. */
export interface LoadRequest {
  readonly action: "write" | "read";
  readonly clients: number;
  readonly durationMs: number;
}

export interface LoadAnswer {
  readonly callsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** Kills processes, and tells how long no write that began afterwards was acknowledged. */
export interface OutageRequest {
  readonly action: "outage";
  readonly pids: readonly number[];
}

export interface OutageAnswer {
  readonly outageMs: number;
}

/** Writes keys, numbered from `from` to before `to`, many in one transaction. */
export interface FillRequest {
  readonly action: "fill";
  readonly from: number;
  readonly to: number;
}

/** Has so many writes acknowledged while some members may not answer: a call that takes long is given up. */
export interface PressRequest {
  readonly action: "press";
  readonly writes: number;
  readonly valueBytes: number;
}
