import { createSocket, type Socket } from "node:dgram";
import type { ClusterStatus, Member, NetworkCondition } from "../service/agent_api/mod.ts";
import { tryAgent } from "../service/agent_client/mod.ts";
import { answerWithin, minorityWarning, MINUTE, MS, SECOND } from "../base/mod.ts";
import { DEFAULT_MULTICAST, ownInterfaces } from "../cluster/gossip/lan_discovery/mod.ts";
import { nodeFile, readNodeFile } from "../host/home/mod.ts";
import { type CheckResult, fail, ok, warn } from "./check.ts";

/** The timeout for asking the agent. The agent's own check reports an agent that does not answer. */
const AGENT_MS_MAX = 2 * SECOND;
/** The timeout for connecting to one of this machine's own addresses, which normally takes under a millisecond. */
const CONNECT_MS_MAX = 1 * SECOND;
/** How long to wait for this machine's own multicast datagram to come back. */
const ECHO_MS_MAX = 300 * MS;
/** The nodes' multicast group. The check uses a different port, so no node receives its datagrams. */
const { group: GROUP } = DEFAULT_MULTICAST;

/** Checks whether this node accepts connections from other nodes, and reports its addresses. */
export async function checkNetwork(): Promise<CheckResult> {
  // Unlike `cluster`, this call works with an unreadable identity.
  const condition = (await tryAgent(AGENT_MS_MAX, (agent) => agent.status()))?.network;
  return condition === undefined
    ? examineNetwork(undefined)
    : examineCondition(condition) ?? examineNetwork(await tryAgent(AGENT_MS_MAX, (agent) => agent.cluster()));
}

/** Checks that this node is reachable at its advertised addresses. */
export async function checkAddresses(): Promise<CheckResult> {
  const status = await tryAgent(AGENT_MS_MAX, (agent) => agent.cluster());
  if (status === undefined || status.nodePort === null) return ok("none needed while the network is off");
  return await examineAddresses(status.addresses, status.nodePort);
}

/** Whether nodes on the LAN can find each other by themselves. */
export async function checkMulticast(): Promise<CheckResult> {
  const isWanted = readNodeFile(nodeFile())?.network.isMulticast ?? true;
  if (!isWanted) return ok("off in node.toml");
  const interfaces = ownInterfaces();
  return examineMulticast(interfaces, await echoes(interfaces));
}

/** Checks that the other nodes are alive. */
export async function checkCluster(): Promise<CheckResult> {
  return examineMembers(await tryAgent(AGENT_MS_MAX, (agent) => agent.members()) ?? []);
}

/** Returns the finding for a network problem or warning that the agent reports; undefined if it reports none. */
export function examineCondition({ problem, warning }: NetworkCondition): CheckResult | undefined {
  if (problem !== null) return fail(...halves(problem));
  return warning === null ? undefined : warn(...halves(warning));
}

/** Returns the finding for the agent's network status. `status` is undefined if no agent answers. */
export function examineNetwork(status: ClusterStatus | undefined): CheckResult {
  if (status === undefined) return ok("the agent does not run or does not answer");
  const { network, addresses, nodePort, gossipPort } = status;
  if (!network) return ok("off; `cell token create` or `cell join TOKEN` turns it on");
  const found = `on: ${addresses.join(", ")}, port ${nodePort} (UDP and TCP), gossip port ${gossipPort} (UDP)`;
  const isLocal = addresses.every((address) => address === "::1" || address.startsWith("127."));
  if (!isLocal) return ok(found);
  return warn(found, "only this machine reaches these: set `addresses` in the [network] of node.toml");
}

/** Connects to each address, as another node would. */
export async function examineAddresses(addresses: readonly string[], port: number): Promise<CheckResult> {
  const failures = await Promise.all(addresses.map(async (host) => {
    const why = await connectFailure(host, port);
    return why === undefined ? [] : [`${host}:${port} (${why})`];
  }));
  const unreachable = failures.flat();
  if (unreachable.length === 0) return ok(`reached at ${addresses.length === 1 ? addresses[0] : "all of them"}`);
  return warn(
    `cannot be reached from here: ${unreachable.join(", ")}`,
    "let the port through firewall and router, or correct `addresses` in node.toml; a router without hairpin NAT fails only this check",
  );
}

/** Returns the multicast finding. `heard` has the interfaces on which a test datagram came back. */
export function examineMulticast(interfaces: readonly string[], heard: ReadonlySet<string>): CheckResult {
  const working = interfaces.filter((address) => heard.has(address));
  if (working.length > 0) return ok(`works on ${working.join(", ")}`);
  return warn(
    `no interface carries it (${interfaces.join(", ") || "there is none with an IPv4 address"})`,
    "nodes are still found by the addresses in tokens and by `seeds` in node.toml; `multicast = false` ends the search",
  );
}

/** The finding for the nodes of the cluster. */
export function examineMembers(members: readonly Member[]): CheckResult {
  const others = members.filter(({ isSelf }) => !isSelf);
  if (others.length === 0) return ok("no other node");
  const missing = others.filter(({ state }) => state === "failed" || state === "suspect");
  const there = others.filter(({ state }) => state === "alive").length;
  if (missing.length === 0) return ok(`${there} other ${there === 1 ? "node" : "nodes"} alive`);
  const names = missing.map(({ name, state, sinceMs }) => `${name} (${state} for ${spanText(sinceMs)})`);
  const minority = minorityWarning({ reached: there + 1, all: there + 1 + missing.length });
  return warn(
    `${there} of ${others.length} other nodes alive, not ${names.join(", ")}`,
    minority !== undefined
      ? `look at those machines, and at this one's network: ${minority}`
      : "look at those machines; one that is gone for good: `cell members remove NODE`",
  );
}

/** Splits a message into the finding and the advice, which is its last sentence. */
function halves(text: string): [found: string, advice: string] {
  const at = text.lastIndexOf(". ");
  return at === -1 ? [text, "`cell logs nucleus`"] : [text.slice(0, at), text.slice(at + 2)];
}

function spanText(spanMs: number): string {
  return spanMs < MINUTE ? `${Math.round(spanMs / SECOND)} s` : `${Math.round(spanMs / MINUTE)} min`;
}

/** Tries a TCP connection. Returns why it failed, or undefined on success. */
async function connectFailure(hostname: string, port: number): Promise<string | undefined> {
  const connecting = Bun.connect({ hostname, port, socket: { data() {} } });
  try {
    return await answerWithin(connecting.then(() => undefined), CONNECT_MS_MAX, () => "no answer");
  } catch (error) {
    return (error as Error & { code?: string }).code ?? (error as Error).message;
  } finally {
    void connecting.then((socket) => socket.terminate()).catch(() => {});
  }
}

/** The interfaces on which a datagram to the group came back. */
async function echoes(interfaces: readonly string[]): Promise<Set<string>> {
  const heard = new Set<string>();
  const mark = crypto.randomUUID();
  const socket = createSocket({ type: "udp4", reuseAddr: true });
  try {
    await new Promise<void>((resolve, reject) => socket.once("error", reject).bind(0, resolve));
    const done = new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, ECHO_MS_MAX);
      socket.on("message", (bytes) => {
        const [found, address = ""] = bytes.toString("latin1").split(" ");
        if (found === mark) heard.add(address);
        if (heard.size < interfaces.length) return;
        clearTimeout(timer);
        resolve();
      });
    });
    socket.setMulticastTTL(1);
    socket.setMulticastLoopback(true);
    for (const address of interfaces) await sendTo(socket, address, mark);
    await done;
  } catch {
    // The system has no IPv4, so the result is empty.
  } finally {
    socket.close();
  }
  return heard;
}

/** Sends a test datagram to the group from one interface. Ignores errors. */
async function sendTo(socket: Socket, address: string, mark: string): Promise<void> {
  try {
    socket.addMembership(GROUP, address);
    socket.setMulticastInterface(address);
    await new Promise<void>((resolve) =>
      socket.send(`${mark} ${address}`, socket.address().port, GROUP, () => resolve())
    );
  } catch {
    // The interface will be missing from the result.
  }
}
