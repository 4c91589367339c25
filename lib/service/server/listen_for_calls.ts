import { join } from "node:path";
import { type Claim, home, localSecret, NUCLEUS } from "../../host/home/mod.ts";
import type { Link, Listener } from "../../net/mod.ts";
import type { RpcServer } from "../../rpc/mod.ts";
import { listenLocal } from "../../shm/mod.ts";
import { canPassDescriptors } from "../../host/sys/mod.ts";
import { noteOrigin, originOf, PeerLookupServer } from "../access/mod.ts";

let early: { readonly listener: Listener; onLink?: (link: Link) => void } | undefined;

/** Binds the socket that `listenForCalls` will use, for a process that cannot bind it later. Callers stay on the socket. */
export async function listenEarly(path: string): Promise<void> {
  const onLink = (link: Link): void => early?.onLink === undefined ? link.destroy() : early.onLink(link);
  early = { listener: await listenLocal(path, { secret: localSecret, onLink }) };
}

/**
 * Listens on the local socket of a claimed service name, and passes connections to `server`. In the agent it also
 * answers sandboxed workers that ask who their callers are.
 */
export async function listenForCalls(claim: Claim, server: RpcServer, log: (line: string) => void): Promise<Listener> {
  if (early?.listener.path === claim.socket) {
    early.onLink = (link) => server.accept(link);
    return early.listener;
  }
  const peerLookup = claim.name === NUCLEUS && canPassDescriptors() ? new PeerLookupServer(originOf, log) : undefined;
  try {
    const listener = await listenLocal(claim.socket, {
      secret: localSecret,
      shownAt: join(home(), "run", `${claim.instance}.sock`),
      onLink: (link) => {
        peerLookup?.answer();
        noteOrigin(link.peer);
        server.accept(link);
      },
      onRefused: (error) => log(`warn: ${error.message}`),
    });
    return { path: listener.path, close: () => listener.close().finally(() => peerLookup?.close()) };
  } catch (error) {
    peerLookup?.close();
    throw error;
  }
}
