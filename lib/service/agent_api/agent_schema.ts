import type { Schema } from "../../schema/mod.ts";
import document from "./schema.json" with { type: "json" };

/** Every method of the agent, for the agent itself and for commands. `make vectors` writes it from the interfaces. */
export const AGENT_SCHEMA = document as unknown as Schema;
