import { orElse } from "../base/mod.ts";
import { NUCLEUS, ownerOf } from "../host/home/mod.ts";

/** The pid of this home's agent; undefined if none runs. */
export function agentPid(): number | undefined {
  return ownerOf({ service: NUCLEUS, number: undefined })?.pid;
}

/**
 * The process whose limits the services inherit: the agent, or else this command, as `cell up` would pass them on. An ssh
 * session has other limits than the agent's unit.
 */
export function limitedPid(): number {
  // An unusable home is no fault of the memory or of another limit, and has a check of its own.
  return orElse(agentPid, undefined) ?? process.pid;
}
