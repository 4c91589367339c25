import { join } from "node:path";
import { notStartedError, SECOND, tolerating } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { lentRunFolder } from "../../host/sandbox/mod.ts";
import { type Listener, listenUnix, type LocalPeer, type Peer } from "../../net/mod.ts";
import { createServer } from "../../rpc/mod.ts";
import { AGENT_SCHEMA } from "../../service/agent_api/mod.ts";
import { originOf } from "../../service/mod.ts";
import { roleHandlers } from "../../service/role/mod.ts";

/** The methods that supervision needs. Each refuses a sandboxed caller that speaks for another service. */
const ALLOWED = ["takeName", "awaitTurn", "register", "startLeftMs", "heartbeat", "reportLoad"];
/** A worker has two connections at most, and makes a few calls a second. One that floods the agent is killed. */
const LINKS_MAX = 8;
const REQUESTS_PER_SECOND_MAX = 100;

/**
 * Listens at the only socket that a lent sandbox sees. The socket, and not the caller's identity, decides which methods
 * it may call, so a new method of the agent is closed to lent services.
 */
export function listenToLentWorkers(parts: readonly object[], log: (line: string) => void): Promise<Listener> {
  let peers: LocalPeer[] = [];
  const requests = new Map<number, number>();
  let secondStartMs = 0;
  const kill = (pid: number): void => {
    if (pid > 0) tolerating(["ESRCH"], () => process.kill(pid, "SIGKILL"));
  };
  const count = (peer: Peer): void => {
    if (peer.kind !== "process") return;
    if (performance.now() - secondStartMs > SECOND) {
      secondStartMs = performance.now();
      requests.clear();
    }
    requests.set(peer.pid, (requests.get(peer.pid) ?? 0) + 1);
    if (requests.get(peer.pid) !== REQUESTS_PER_SECOND_MAX) return;
    log(`warn: the lent worker ${peer.pid} floods the agent, and is killed`);
    kill(peer.pid);
  };
  const server = createServer({
    schema: AGENT_SCHEMA,
    handlers: roleHandlers(AGENT_SCHEMA, parts),
    instance: NUCLEUS,
    originOf,
    restrict: (peer, method) => {
      count(peer);
      if (ALLOWED.includes(method)) return undefined;
      return notStartedError("PERMISSION_DENIED", `calling ${NUCLEUS}.${method}: a lent service may not`);
    },
    // A stranger must not fill the agent's log.
    log: () => {},
  });
  return listenUnix(join(lentRunFolder(), `${NUCLEUS}.sock`), {
    onLink: (link) => {
      const { pid } = link.peer;
      count(link.peer);
      // Identify the peer before its pid can be reused.
      originOf(link.peer);
      peers = [...peers.filter(({ descriptor }) => descriptor !== undefined), link.peer];
      if (peers.filter((peer) => peer.pid === pid).length > LINKS_MAX) kill(pid);
      server.accept(link);
    },
  });
}
