import type { Schema } from "../../schema/mod.ts";
import document from "./schema.json" with { type: "json" };

/** Every method of the agent, for the agent itself and for commands. `make vectors` writes it from the interfaces. */
export const AGENT_SCHEMA = document as unknown as Schema;

/** The names of the methods that other nodes may call, that sandboxes may call, and of each interface. Written with the schema. */
export { default as METHOD_LISTS } from "./method_lists.json" with { type: "json" };
