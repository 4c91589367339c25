import { home } from "../../host/home/mod.ts";
import { LocalAgent } from "./local_agent_client.ts";

let current: { readonly home: string; readonly agent: LocalAgent } | undefined;

/** The agent of this process's home: one object, so that what is learned from it is shared. */
export function localAgent(): LocalAgent {
  const path = home();
  if (current?.home !== path) current = { home: path, agent: new LocalAgent() };
  return current.agent;
}
