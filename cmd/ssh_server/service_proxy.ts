import { CellError, HOUR, MINUTE } from "../../lib/base/mod.ts";
import { NUCLEUS } from "../../lib/host/home/mod.ts";
import { tunnelLink } from "../../lib/net/mod.ts";
import { createServer, type Handler, outsideCalls, type RpcServer } from "../../lib/rpc/mod.ts";
import type { RemoteService } from "../../lib/rpc/routing/mod.ts";
import type { Schema } from "../../lib/schema/mod.ts";
import { AGENT_SCHEMA, agentCalls } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { liveSchema, openService } from "../../lib/service/mod.ts";
import type { DeployOnly } from "./deploy_only.ts";

/** The proxy's call timeout. It is long because the client's own deadline applies first. */
const CALL_MS_MAX = 24 * HOUR;
/** How long a client may be silent. It answers nothing while it packs, which takes minutes for the largest package. */
export const PACKING_MS_MAX = 30 * MINUTE;

/**
 * Creates a server that forwards each call to a service or to this node's agent, unless `limit` refuses the call.
 * Throws if the service does not answer.
 */
export function proxyOf(service: string, limit: DeployOnly | undefined): Promise<RpcServer> {
  // Connect outside the current RPC call's context, because the connection outlives that call.
  return outsideCalls(async () =>
    service === NUCLEUS
      ? agentProxy(await connectToAgent({ timeoutMs: CALL_MS_MAX }), limit)
      : await serviceProxy(service, limit)
  );
}

/** Feeds the frames of `input` to `server`, and yields the bytes of its answers. */
export async function* serveBytes(server: RpcServer, input: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const output = Promise.withResolvers<AsyncIterable<Uint8Array>>();
  // ssh has authenticated the peer, so it counts as a process of this user.
  const { link } = outsideCalls(() =>
    tunnelLink(async function* (outgoing) {
      output.resolve(outgoing);
      yield* input;
    }, { kind: "process", uid: process.getuid!(), pid: 0 })
  );
  server.accept(link);
  try {
    yield* await output.promise;
  } finally {
    link.destroy();
  }
}

/** Wraps plain functions as RPC handlers. */
export function handlersOf(functions: Record<string, Handler["fn"]>): Record<string, Handler> {
  return Object.fromEntries(Object.entries(functions).map(([name, fn]) => [name, { fn }]));
}

function agentProxy(agent: AgentClient, limit: DeployOnly | undefined): RpcServer {
  /** The agent's own tunnel would bypass `limit`, so calls to the other node go through a proxy too. */
  async function* tunnel(node: string, input: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    await using other = await connectToAgent({ node, timeoutMs: CALL_MS_MAX });
    yield* serveBytes(agentProxy(other, limit), input);
  }
  return createServer({
    schema: AGENT_SCHEMA,
    instance: NUCLEUS,
    limits: { keepAliveTimeoutMs: PACKING_MS_MAX },
    handlers: handlersOf({ ...agent, ...limit && { ...limit.checkedMethods(agent), tunnel } }),
    restrict: (_, method) => limit?.callRefusal(NUCLEUS, method),
  });
}

async function serviceProxy(service: string, limit: DeployOnly | undefined): Promise<RpcServer> {
  const client = openService(service);
  const { schema, isRefused } = await describe(client, service);
  return createServer({
    schema,
    instance: service,
    handlers: handlersOf(agentCalls(schema, {
      call: (method, args) => client.call(method, args, { timeoutMs: CALL_MS_MAX }),
      stream: (method, args) => client.stream(method, args),
    })),
    authorize: () =>
      isRefused
        ? new CellError("PERMISSION_DENIED", `the access list of ${service} does not admit commands`)
        : undefined,
    restrict: (_, method) => limit?.callRefusal(service, method),
  });
}

/**
 * Fetches a service's schema. A deploy needs it even if the access list excludes commands; for such a service on
 * another node, the agents supply it.
 */
async function describe(client: RemoteService, service: string): Promise<{ schema: Schema; isRefused: boolean }> {
  try {
    return { schema: await client.schema(), isRefused: (await client.hello()).isRefused === true };
  } catch (error) {
    await client.close();
    const isRefused = error instanceof CellError && error.code === "PERMISSION_DENIED";
    const schema = isRefused ? await liveSchema(service, "start") : undefined;
    if (schema === undefined) throw error;
    return { schema, isRefused };
  }
}
