import {
  AGENT_SCHEMA,
  type AgentConnection,
  type ClusterStatus,
  findMember,
  type Member,
  schemaOption,
  type Signatures,
} from "../agent_api/mod.ts";
import { lossReason, tunnelLink } from "../../net/mod.ts";
import {
  amended,
  answerWithin,
  CellError,
  MINUTE,
  notStartedError,
  pathTimeoutMs,
  SECOND,
  toCellError,
} from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { createClient, DEFAULT_TIMEOUT_MS, type Hello, type RpcClient } from "../../rpc/mod.ts";
import { assertSupported } from "./agent_versions.ts";

/** How long to wait for a closing tunnel to deliver its last bytes. */
const END_MS_MAX = 1 * SECOND;

/**
 * Connects to another node's agent through `own`, which is closed with the result or on failure. Returns `own` itself
 * if `node` is this node. `timeoutMs` limits each call to the local agent. Throws NOT_FOUND with similar names,
 * UNAVAILABLE if the node has failed, has left or cannot be reached, and the agents' errors.
 */
export async function connectRemoteAgent(
  own: AgentConnection,
  node: string | Member,
  signatures: Signatures,
  timeoutMs?: number,
): Promise<AgentConnection> {
  const options = timeoutMs === undefined ? {} : { timeoutMs };
  try {
    const member = typeof node === "string"
      ? findMember(await own.call("members", [], options) as Member[], node)
      : node;
    const { cluster, nodeId } = await own.call("cluster", [], options) as ClusterStatus;
    // A given member may come from another node's list, where `isSelf` means that node.
    if (member.id === nodeId) return own;
    assertThere(member);
    assertSupported({ node: member.name, version: member.version });
    return await RemoteAgent.open(own, member, cluster, signatures);
  } catch (error) {
    await own.close();
    throw error;
  }
}

class RemoteAgent implements AgentConnection {
  private constructor(
    private readonly own: AgentConnection,
    private readonly client: RpcClient,
    private readonly ended: Promise<unknown>,
    private readonly node: string,
  ) {}

  static async open(
    own: AgentConnection,
    member: Member,
    cluster: string,
    signatures: Signatures,
  ): Promise<RemoteAgent> {
    const { id, name, address, slowRttMs } = member;
    const { link, ended } = tunnelLink(
      (bytes) => own.stream("tunnel", [id, bytes]) as AsyncGenerator<Uint8Array, void, void>,
      { kind: "instance", cluster, node: id, nodeName: name, service: NUCLEUS, instance: NUCLEUS, address },
      slowRttMs,
    );
    const client = createClient(link, { ...schemaOption(signatures), service: NUCLEUS, callerService: "cell" });
    try {
      await client.hello();
      return new RemoteAgent(own, client, ended, name);
    } catch (error) {
      await client.close();
      // Prefer the tunnel's error, which is more specific than a closed connection.
      const { code, message, retryable, data } = toCellError(await answerWithin(ended, END_MS_MAX) ?? error);
      const what = `reaching the nucleus of node ${name} (${address}): ${message}`;
      throw new CellError(code, what, { retryable, data, cause: error });
    }
  }

  hello(): Promise<Hello> {
    return this.client.hello();
  }

  async call(method: string, args: readonly unknown[], options?: { timeoutMs?: number }): Promise<unknown> {
    try {
      return await this.client.call(method, args, this.#onPath(method, options));
    } catch (error) {
      throw this.#named(error);
    }
  }

  /** Wraps the stream by hand, because a generator could not be ended while it waits for an item. */
  stream(method: string, args: readonly unknown[]): AsyncGenerator<unknown, void, void> {
    const stream = this.client.stream(method, args);
    const named: AsyncGenerator<unknown, void, void> = {
      next: () =>
        stream.next().catch((error: unknown) => {
          throw this.#named(error);
        }),
      return: (value) => stream.return(value),
      throw: (error) => stream.throw(error),
      [Symbol.asyncIterator]: () => named,
      [Symbol.asyncDispose]: () => stream[Symbol.asyncDispose](),
    };
    return named;
  }

  /** Closes the connection after the last frames, such as a cancellation, have been sent. */
  async close(): Promise<void> {
    await this.client.close();
    await answerWithin(this.ended, END_MS_MAX);
    await this.own.close();
  }

  /** Extends a call's timeout on a slow path. A call with a stream has no timeout by default, and gets none. */
  #onPath(method: string, options: { timeoutMs?: number } | undefined): { timeoutMs?: number } | undefined {
    const { pathRttMs } = this.client;
    if (pathRttMs === undefined) return options;
    const hasStream = AGENT_SCHEMA.methods[method]?.params.some(({ stream }) => stream === true);
    const nearMs = options?.timeoutMs ?? (hasStream ? Infinity : DEFAULT_TIMEOUT_MS);
    return { timeoutMs: pathTimeoutMs(nearMs, "call", pathRttMs) };
  }

  /** Adds the node's name to a lost-connection error, since several agents are involved. */
  #named(error: unknown): unknown {
    if (!this.client.draining || !(error instanceof CellError) || error.code !== "UNAVAILABLE") return error;
    const why = lossReason(error.message).replaceAll(` (node ${this.node})`, "");
    const what = `the connection to the nucleus of node ${this.node} was lost: ${why}`;
    return amended(error, { message: what });
  }
}

/** Throws at once for a node that has failed or left, instead of waiting for a timeout. */
function assertThere({ name, state, sinceMs }: Member): void {
  if (state === "alive" || state === "suspect") return;
  const forMs = sinceMs < MINUTE ? `${Math.round(sinceMs / SECOND)} s` : `${Math.round(sinceMs / MINUTE)} min`;
  const why = state === "failed"
    ? `it has not answered the other nodes for ${forMs}. Look at that machine: cell up there brings it back. ` +
      "For a node without a link, see how to deploy by bundles: cell help guide far-links"
    : `it was shut down or left the cluster ${forMs} ago. Run cell up there, or cell join if it has left`;
  throw notStartedError("UNAVAILABLE", `reaching the nucleus of node ${name}: ${why}`);
}
