import {
  AGENT_SCHEMA,
  agentCalls,
  type AgentConnection,
  type AgentMethods,
  type Member,
  type NodeStatus,
  schemaOption,
  type Signatures,
} from "../agent_api/mod.ts";
import { assertSupported, lacksMethodError } from "./agent_versions.ts";
import { lacksOnlyUnusedProperties } from "./older_agents.ts";
import { CellError, hasReason, MINUTE, notStartedError, SERVICE_STOP_MS_MAX } from "../../base/mod.ts";
import { home, NUCLEUS, ownerOf } from "../../host/home/mod.ts";
import { connectService } from "../client/mod.ts";
import { connectRemoteAgent } from "./connect_to_other_node.ts";
import { waitForStartingAgent } from "./wait_for_starting_agent.ts";
import { remoteNode } from "../discovery/mod.ts";

/** The methods that may have to fetch a package, or wait while other nodes fetch it. */
const TRANSFERS_PACKAGES: readonly (keyof AgentMethods)[] = [
  "keep",
  "previewKeep",
  "rollback",
  "undoRelease",
  "previewRollback",
  "restoreAppMember",
  "serviceImports",
  "setSecrets",
  "providePatternSecrets",
];

/** The methods that may hash a package, which takes minutes for the largest one on a board. */
const CHECKS_PACKAGES: readonly (keyof AgentMethods)[] = ["deploy", "deployCanary", "deployScaled", "previewDeploy"];

/** The timeouts of the methods that may take longer than the default. */
const TIMEOUTS_MS: ReadonlyMap<string, number> = new Map([
  // It waits for the history of an author behind a router, and then for the packages.
  ["lend", 2 * MINUTE],
  // The agent waits for the instances to drain.
  ["remove", SERVICE_STOP_MS_MAX],
  // The agent gives each transfer 50 minutes, and may need two in a row.
  ...TRANSFERS_PACKAGES.map((method) => [method, 101 * MINUTE] as const),
  ...CHECKS_PACKAGES.map((method) => [method, 10 * MINUTE] as const),
]);

/** The options of `connectToAgent`. */
export interface ConnectToAgentOptions {
  /** The deadline of every call that gives no stream. @default 30_000, except for the methods in `TIMEOUTS_MS` */
  timeoutMs?: number;
  /**
   * The node whose agent to connect to: its name, its id, or the id's first 8 digits. A `Member` saves fetching the
   * member list. @default this node
   */
  node?: string | Member | undefined;
  /** Accepts this node's agent even if it is too old for this version of Cell, so that it can be stopped. */
  acceptsAnyVersion?: boolean;
}

/** A typed client of the agent. It reconnects after the agent has restarted. */
export interface AgentClient extends AgentMethods, AsyncDisposable {
  /** Closes the connection, and cancels the calls in flight. */
  close(): Promise<void>;
}

/**
 * Connects to the agent of this `$CELL_HOME`, or through it to another node's agent. Waits for an agent that is
 * starting, and throws UNAVAILABLE with advice if none runs. For another node it throws NOT_FOUND, with similar names,
 * if the node is unknown, and UNAVAILABLE if it has left or cannot be reached. Throws like `assertSupported`.
 */
export async function connectToAgent(options: ConnectToAgentOptions = {}): Promise<AgentClient> {
  const { node, timeoutMs, acceptsAnyVersion = false } = options;
  const open = async (signatures: Signatures): Promise<AgentConnection> => {
    const own = await (remoteNode()?.connectAgent(signatures) ?? connectAgent(undefined, signatures));
    if (signatures === "compiled" && !acceptsAnyVersion) await checkVersion(own, timeoutMs);
    return node === undefined ? own : await connectRemoteAgent(own, node, signatures, timeoutMs);
  };
  return clientOf(withOlderSignatures(await open("compiled"), open), timeoutMs);
}

/** Closes the connection and throws if its agent is too old. An agent with this build's schema need not be asked. */
async function checkVersion(connection: AgentConnection, timeoutMs: number | undefined): Promise<void> {
  try {
    if ((await connection.hello()).species === AGENT_SCHEMA.species) return;
    assertSupported(await connection.call("status", [], timeoutMs === undefined ? {} : { timeoutMs }) as NodeStatus);
  } catch (error) {
    await connection.close();
    throw error;
  }
}

/** Asks the agent for its status, all in all for at most `timeoutMs`. Throws like `connectToAgent`. */
export async function askStatus(timeoutMs: number): Promise<NodeStatus> {
  await using agent = clientOf(await connectAgent(timeoutMs), timeoutMs);
  return await agent.status();
}

/**
 * Connects to this node's agent. `timeoutMs` limits every call on the connection, including streams; without it, each
 * call sets its own limit.
 */
async function connectAgent(timeoutMs?: number, signatures: Signatures = "compiled"): Promise<AgentConnection> {
  const connect = () =>
    connectService(NUCLEUS, {
      ...schemaOption(signatures),
      callerService: "cell",
      // Always use the socket, so that a transport chosen for service calls cannot cut a command off from the agent.
      transport: "uds",
      ...(timeoutMs === undefined ? {} : { timeoutMs }),
    });
  try {
    return await connect().catch(async (error: unknown) => {
      if (isNotRunning(error) && await waitForStartingAgent()) return await connect();
      throw error;
    });
  } catch (error) {
    throw toldAbsent(error);
  }
}

/**
 * Wraps a connection for an agent of the previous version. If it refuses a call only because of new optional properties
 * that the call does not set, the call is repeated with that agent's own signature. If it lacks the method, it is named.
 */
function withOlderSignatures(
  connection: AgentConnection,
  open: (signatures: Signatures) => Promise<AgentConnection>,
): AgentConnection {
  return {
    hello: () => connection.hello(),
    call: (method, args, options) =>
      connection.call(method, args, options).catch(async (error: unknown) => {
        if (hasReason(error, "no-method") && method !== "status") {
          throw lacksMethodError(await connection.call("status", [], options) as NodeStatus, method);
        }
        if (!lacksOnlyUnusedProperties(error, args)) throw error;
        const older = await open("the agent's");
        return await older.call(method, args, options).finally(() => older.close());
      }),
    stream: (method, args) => connection.stream(method, args),
    close: () => connection.close(),
  };
}

function clientOf(connection: AgentConnection, timeoutMs: number | undefined): AgentClient {
  const optionsOf = (method: string) => {
    const limitMs = timeoutMs ?? TIMEOUTS_MS.get(method);
    return limitMs === undefined ? {} : { timeoutMs: limitMs };
  };
  const close = () => connection.close();
  const calls = agentCalls<AgentMethods>(AGENT_SCHEMA, {
    call: (method, args) =>
      connection.call(method, args, optionsOf(method)).catch(
        (error: unknown) => {
          if (remoteNode() !== undefined) throw error;
          // A killed agent accepts connections until the kernel has closed its socket, so check whether it still
          // exists.
          throw ownerOf({ service: NUCLEUS, number: undefined }) === undefined ? toldAbsent(error) : error;
        },
      ),
    stream: (method, args) => connection.stream(method, args),
  });
  return { ...calls, close, [Symbol.asyncDispose]: close };
}

/** Whether an error means that the agent is not running. */
function isNotRunning(error: unknown): boolean {
  return error instanceof CellError && error.code === "NOT_FOUND";
}

/** Adds advice to an error that means that the agent is not running. Returns other errors unchanged. */
function toldAbsent(error: unknown): unknown {
  if (!isNotRunning(error)) return error;
  const advice = "start it with cell up. For another machine, add --remote USER@HOST";
  return notStartedError("UNAVAILABLE", `the nucleus is not running in ${home()}: ${advice}`, {
    retryable: false,
    cause: error,
  });
}
