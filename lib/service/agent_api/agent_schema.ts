import type { Schema } from "../../schema/mod.ts";
import document from "./schema.json" with { type: "json" };

/** Every method of the agent, for the agent itself and for commands. `make vectors` writes it from the interfaces. */
export const AGENT_SCHEMA = document as unknown as Schema;

/** The signatures that a client uses: those that it was compiled with, or those that it gets from the agent. */
export type Signatures = "compiled" | "the agent's";

/** Returns the client option that selects `signatures`. */
export function schemaOption(signatures: Signatures): { schema?: Schema } {
  return signatures === "compiled" ? { schema: AGENT_SCHEMA } : {};
}

/** The names of the methods that other nodes may call, that sandboxes may call, and of each interface. Written with the schema. */
export { default as METHOD_LISTS } from "./method_lists.json" with { type: "json" };
