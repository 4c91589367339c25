import { expect, test } from "bun:test";
import { socketsOf } from "../sockets/listening_ports.ts";
import { findInProc } from "./client_socket.ts";
import { clientSocketOf, controlGroupIdOf } from "./mod.ts";

test.skipIf(process.platform !== "linux")(
  "both ways find a client's socket, and none for a listener or a closed one",
  async () => {
    using listener = Bun.listen({ hostname: "127.0.0.1", port: 0, allowHalfOpen: true, socket: { data() {} } });
    const server = { host: "127.0.0.1", port: listener.port };
    const connection = await Bun.connect({ hostname: server.host, port: server.port, socket: { data() {} } });
    const client = { host: "127.0.0.1", port: connection.localPort };
    const { uid, inode, controlGroupId } = clientSocketOf(client, server)!;
    expect(uid).toBe(process.geteuid!());
    expect(socketsOf(process.pid)).toContain(String(inode));
    expect(findInProc(client, server)).toEqual({ uid, inode });
    const ownGroupId = controlGroupIdOf(process.pid);
    if (controlGroupId !== undefined && ownGroupId !== undefined) expect(controlGroupId).toBe(ownGroupId);
    expect(clientSocketOf(server, { ...client, port: 1 })).toBeUndefined();
    connection.terminate();
    while (clientSocketOf(client, server) !== undefined) await new Promise(setImmediate);
  },
);
