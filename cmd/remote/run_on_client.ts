import { existsSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { CellError, notStartedError, toCellError, tolerating } from "../../lib/base/mod.ts";
import { cacheDirectory, home, NUCLEUS } from "../../lib/host/home/mod.ts";
import { makeTemporaryFolder } from "../../lib/host/sys/mod.ts";
import type { Link } from "../../lib/net/mod.ts";
import { createClient, type RpcClient } from "../../lib/rpc/mod.ts";
import type { Endpoint } from "../../lib/rpc/routing/mod.ts";
import { AGENT_SCHEMA, type AgentConnection } from "../../lib/service/agent_api/mod.ts";
import { useRemoteNode } from "../../lib/service/mod.ts";
import { clientLink } from "./protocol.ts";

/** Prepares this process for a command that works with local files and the server's node. */
export function useServerNode(session: RpcClient, host: string): void {
  useTemporaryHome();
  const dial = (service: string): Link =>
    clientLink(
      host,
      service,
      (bytes) => session.stream("connect", [service, bytes]) as AsyncGenerator<Uint8Array, void, void>,
    );
  const found = new Map<string, Endpoint[]>();
  const find = async (service: string): Promise<Endpoint[]> => {
    await session.call("find", [service]).catch((error: unknown) => {
      const { code, message } = toCellError(error);
      throw notStartedError(code, `${host}: ${message}`, { retryable: false, cause: error });
    });
    // Use one endpoint for the whole service, since the server chooses among its instances.
    const endpoint = { id: `${host}/${service}`, species: undefined, release: undefined, distance: 1 } as const;
    found.set(service, [{ ...endpoint, dial: () => Promise.resolve(dial(service)) }]);
    return found.get(service)!;
  };
  let agent: Promise<RpcClient> | undefined;
  useRemoteNode({
    directory: { find, list: (service) => Promise.resolve(found.get(service) ?? []) },
    async connectAgent(signatures) {
      if (signatures !== "compiled") return createClient(dial(NUCLEUS), { service: NUCLEUS });
      agent ??= find(NUCLEUS).then(() => createClient(dial(NUCLEUS), { schema: AGENT_SCHEMA, service: NUCLEUS }));
      return shareOf(await agent);
    },
  });
}

/**
 * Returns a handle on a shared link, because a deploy connects to its agent a dozen times. Closing a handle cancels
 * only its own calls.
 */
function shareOf(client: RpcClient): AgentConnection {
  const closed = new AbortController();
  const { signal } = closed;
  return {
    hello: () => client.hello(),
    call: (method, args, options) => client.call(method, args, { ...options, signal }),
    stream: (method, args) => client.stream(method, args, { signal }),
    close: () => Promise.resolve(closed.abort()),
  };
}

/**
 * Switches to a temporary home for building packages, so that no local agent is found by mistake. It is deleted on
 * exit. It shares the type cache and the trusted authors of the user's home, if that home is usable.
 */
function useTemporaryHome(): void {
  const folder = makeTemporaryFolder("cell-remote-");
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  if (tolerating(CellError, cacheDirectory) !== undefined) {
    for (const name of ["cache", "registry"]) {
      if (existsSync(join(home(), name))) symlinkSync(join(home(), name), join(folder, name));
    }
  }
  process.env["CELL_HOME"] = folder;
}
