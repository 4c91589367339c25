import { CellError, HOUR } from "../../lib/base/mod.ts";
import { NUCLEUS } from "../../lib/host/home/mod.ts";
import { createServer, outsideCalls, type RpcServer } from "../../lib/rpc/mod.ts";
import type { RemoteService } from "../../lib/rpc/routing/mod.ts";
import type { Schema } from "../../lib/schema/mod.ts";
import { AGENT_SCHEMA, agentCalls } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { liveSchema, openService } from "../../lib/service/mod.ts";
import { handlersOf, PACKING_MS_MAX, serveBytes } from "../../lib/service/people/mod.ts";
import type { DeployOnly } from "./deploy_only.ts";
import type { SessionLimit } from "./session_limit.ts";

/** The proxy's call timeout. It is long because the client's own deadline applies first. */
const CALL_MS_MAX = 24 * HOUR;

/** Takes the bytes of a client's connection, and yields those of the answers. */
export type Relay = (input: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>;

/** Returns a relay to this node's agent, for the owner or a deploy-only key. Throws if the agent does not answer. */
export async function agentRelay(limit: DeployOnly | undefined): Promise<Relay> {
  // Connect outside the current RPC call's context, because the connection outlives that call.
  const server = await outsideCalls(async () => agentProxy(await connectToAgent({ timeoutMs: CALL_MS_MAX }), limit));
  return (input) => serveBytes(server, input);
}

/** Returns a relay for the calls of a service that `limit` allows. Throws if the service does not answer. */
export async function serviceRelay(service: string, limit: SessionLimit | undefined): Promise<Relay> {
  await limit?.assertAllowed({ kind: "describe", service });
  const server = await outsideCalls(() => serviceProxy(service, limit));
  return (input) => serveBytes(server, input);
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
    restrict: (_, method) => limit?.agentRefusal(method),
  });
}

async function serviceProxy(service: string, limit: SessionLimit | undefined): Promise<RpcServer> {
  const client = openService(service);
  const { schema, isRefused } = await describe(client, service);
  async function* checkedStream(method: string, args: readonly unknown[]): AsyncGenerator<unknown, void, void> {
    await limit!.assertAllowed({ kind: "call", service, method });
    yield* client.stream(method, args);
  }
  return createServer({
    schema,
    instance: service,
    handlers: handlersOf(agentCalls(schema, {
      async call(method, args) {
        await limit?.assertAllowed({ kind: "call", service, method });
        return await client.call(method, args, { timeoutMs: CALL_MS_MAX });
      },
      stream: (method, args) => limit === undefined ? client.stream(method, args) : checkedStream(method, args),
    })),
    authorize: () =>
      isRefused
        ? new CellError("PERMISSION_DENIED", `the access list of ${service} does not admit commands`)
        : undefined,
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
