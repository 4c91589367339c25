import type { Schema } from "../../schema/mod.ts";
import document from "./process_schema.json" with { type: "json" };

/**
 * The methods that processes of services call, which load no more than these. `make vectors` writes it. `partOf` is
 * `AGENT_SCHEMA`: an agent that has the same one is not asked whether the methods fit.
 */
export const PROCESS_SCHEMA = document as unknown as Schema & {
  readonly partOf: { readonly species: string; readonly methods: readonly string[] };
};
