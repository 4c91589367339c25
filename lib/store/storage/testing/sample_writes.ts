import type { Write } from "../../../raft/mod.ts";

export const NOTHING: Write = { sequence: 1, ballot: undefined, chunks: [], base: undefined, entries: [] };

/** Writes entries of term 1 that carry their index. */
export function commands(first: number, last: number, dataBytes = 100): Write {
  const entries = Array.from({ length: last - first + 1 }, (_, at) => {
    const data = new Uint8Array(dataBytes);
    new DataView(data.buffer).setUint32(0, first + at);
    return { index: first + at, term: 1, kind: "command", data } as const;
  });
  return { ...NOTHING, ballot: { term: 1, votedFor: "a" }, entries };
}
