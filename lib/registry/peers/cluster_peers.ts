import { type AgentClient, connectToAgent } from "../../service/agent_client/mod.ts";
import { NUCLEUS, ownerOf } from "../../host/home/mod.ts";
import type { PeerSource } from "./peer_source.ts";

/** The shared connection to this node's agent, which stays open while any fetch uses it. */
let shared: { readonly agent: Promise<AgentClient>; users: number } | undefined;

/** The other nodes of the cluster that may answer. None without an agent. */
export async function clusterPeers(): Promise<PeerSource[]> {
  if (!hasAgent()) return [];
  await using use = useAgent();
  const members = await (await use.agent).members();
  return members.filter(({ isSelf, state }) => !isSelf && (state === "alive" || state === "suspect"))
    .map(({ id, name }) => ({ name: `node ${name}`, open: (item, signal) => fetchFromNode(id, item, signal) }));
}

/** Whether an agent runs in this home. */
export function hasAgent(): boolean {
  return ownerOf({ service: NUCLEUS, number: undefined }) !== undefined;
}

async function* fetchFromNode(node: string, item: string, signal: AbortSignal): AsyncGenerator<Uint8Array, void, void> {
  await using use = useAgent();
  const agent = await use.agent;
  signal.throwIfAborted();
  const stream = agent.borrow(node, item);
  const cancel = () => void stream.return();
  signal.addEventListener("abort", cancel);
  try {
    yield* stream;
  } finally {
    signal.removeEventListener("abort", cancel);
  }
}

function useAgent(): { agent: Promise<AgentClient> } & AsyncDisposable {
  const connection = shared ??= { agent: connectToAgent(), users: 0 };
  connection.users++;
  return {
    agent: connection.agent,
    async [Symbol.asyncDispose]() {
      if (--connection.users > 0) return;
      shared = undefined;
      // A failure to connect has already been reported to each caller.
      const [outcome] = await Promise.allSettled([connection.agent]);
      if (outcome.status === "fulfilled") await outcome.value.close();
    },
  };
}
