import { finishSchema, type Schema } from "../../lib/schema/mod.ts";

const text = { kind: "string" } as const;
const number = { kind: "number" } as const;
const bytes = { kind: "bytes" } as const;

/** The service of the QUIC cases: the call of the other cases, an echo of bytes, and a stream. */
export const SCHEMA: Schema = finishSchema({
  name: "hello",
  methods: {
    greet: {
      params: [{ name: "input", type: { kind: "object", properties: { name: { type: text } } } }],
      result: { kind: "object", properties: { greeting: { type: text } } },
    },
    echo: { params: [{ name: "bytes", type: bytes }], result: bytes },
    count: { params: [{ name: "to", type: number }], result: number, resultStream: true },
  },
  types: {},
});
