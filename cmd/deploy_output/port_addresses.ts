import { nameList, SECOND } from "../../lib/base/mod.ts";
import type { PublicNodeStatus, TcpPortState } from "../../lib/service/agent_api/mod.ts";
import { GO_PUBLIC, PublicNodes } from "../domains/public_nodes.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";

/** The maximum wait for the public nodes to hear of a port and open it. That usually takes a second or two. */
const OPEN_MS_MAX = 10 * SECOND;

/**
 * Waits until the public nodes have tried to open a service's `[cell.ports]`, and prints the results. A port that another
 * program has freed is tried again.
 */
export async function sayPortAddresses(service: string, ports: readonly number[]): Promise<void> {
  if (ports.length === 0) return;
  await using nodes = await PublicNodes.connect();
  warn(nodes.silent);
  if (nodes.nodes.length === 0) {
    if (nodes.silent.length > 0) return;
    return say(`No public gateway opens port ${nameList(ports.map(String))}. ${nodes.offNote}${GO_PUBLIC}`);
  }
  const stateAt = ({ gateway }: PublicNodeStatus, port: number): TcpPortState | undefined =>
    gateway.tcpPorts?.find((one) => one.port === port && one.service === service);
  await nodes.until((status) => ports.every((port) => stateAt(status, port)), OPEN_MS_MAX);
  for (const { agent, status } of nodes.nodes) {
    for (const port of ports) {
      const before = stateAt(status, port)?.problem;
      if (!before || !await agent.retryPort(port)) continue;
      await nodes.until((now) => now.node !== status.node || stateAt(now, port)?.problem !== before, OPEN_MS_MAX);
    }
  }
  for (const { status } of nodes.nodes) {
    const unknown = `that node has not heard that it belongs to ${service} yet`;
    for (const port of ports) {
      const { problem = unknown } = stateAt(status, port) ?? {};
      if (problem === null) say(`TCP port ${port} of ${status.node} is open, and leads to ${service}`);
      else warn([`TCP port ${port} of ${status.node} is closed: ${problem}`]);
    }
  }
}
