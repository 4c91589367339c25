import { dataDirectory } from "../../host/home/mod.ts";
import { setOutputHold } from "../../rpc/mod.ts";
import { WriteWatch } from "../watch/mod.ts";
import { AgentConnection } from "./agent_connection.ts";
import { OutputGate } from "./output_gate.ts";

/** The worker that gets a gate. */
export interface GateOptions {
  readonly service: string;
  readonly fence: number;
  /** `[cell.data] exclude` */
  readonly exclude: readonly string[];
  hasLease(): boolean;
}

/** Puts the gate in front of this worker's output. To be awaited before any code of the service runs. */
export async function installGate({ service, fence, exclude, hasLease }: GateOptions): Promise<OutputGate> {
  const watch = new WriteWatch(dataDirectory(service), exclude);
  const agent = new AgentConnection(service);
  const gate = new OutputGate(service, {
    hasChanged: () => watch.hasChanged(),
    hasLease,
    sync: () => agent.call("syncData", [service, fence]) as Promise<void>,
    syncBlocking: () => agent.callSync("syncData", [service, fence]),
  });
  setOutputHold(gate);
  await agent.connect();
  return gate;
}
