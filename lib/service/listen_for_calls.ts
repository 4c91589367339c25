import { join } from "node:path";
import { type Claim, home, localSecret, NUCLEUS } from "../host/home/mod.ts";
import type { Listener } from "../net/mod.ts";
import type { RpcServer } from "../rpc/mod.ts";
import { listenLocal } from "../shm/mod.ts";
import { canPassDescriptors } from "../host/sys/mod.ts";
import { PeerDesk } from "./peer_desk.ts";
import { noteOrigin, originOf } from "./peer_origin.ts";

/** Gives `server` the connections to the socket of a claim. The agent's socket comes with its desk for sandboxed workers. */
export async function listenForCalls(claim: Claim, server: RpcServer, log: (line: string) => void): Promise<Listener> {
  const desk = claim.name === NUCLEUS && canPassDescriptors() ? new PeerDesk(originOf, log) : undefined;
  try {
    const listener = await listenLocal(claim.socket, {
      secret: localSecret,
      shownAt: join(home(), "run", `${claim.instance}.sock`),
      onLink: (link) => {
        desk?.answer();
        noteOrigin(link.peer);
        server.accept(link);
      },
      onRefused: (error) => log(`warn: ${error.message}`),
    });
    return { path: listener.path, close: () => listener.close().finally(() => desk?.close()) };
  } catch (error) {
    desk?.close();
    throw error;
  }
}
