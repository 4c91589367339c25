import { NUCLEUS } from "../../host/home/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { StoreClient } from "./store_client.ts";

/** The service name of the cluster's store. */
export const STORE = "consensus";

/** Connects the agent to the cluster's store. Throws NOT_FOUND if no node has one, and UNAVAILABLE if its nodes are away. */
export async function connectAsAgent(): Promise<StoreClient> {
  return await StoreClient.connect({ schema: await storeSchema(), callerService: NUCLEUS });
}

/** Like `connectAsAgent`, with the rights that the store's rules give to the user's commands. */
export async function connectAsCommand(): Promise<StoreClient> {
  return await StoreClient.connect({ schema: await storeSchema() });
}

async function storeSchema(): Promise<Schema> {
  const schema = (await import("../role_schema.json")).default as unknown as Schema;
  return { ...schema, name: STORE };
}
