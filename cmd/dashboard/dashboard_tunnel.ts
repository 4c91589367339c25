/** The laptop's end of `cell dashboard --remote`. It uses the ssh session, so it needs no second login and no port forwarding. */
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { toCellError } from "../../lib/base/mod.ts";
import type { RpcClient } from "../../lib/rpc/mod.ts";
import { ownUser, received, reset, send } from "../../lib/service/tcp/mod.ts";
import { warn } from "../terminal/warn.ts";
import type { DashboardAccess } from "./dashboard_access.ts";

/** Asks the server of a session for a token of its dashboard. */
export async function serverDashboard(session: RpcClient): Promise<DashboardAccess> {
  return await session.call("dashboard", []) as DashboardAccess;
}

/** Opens a free port of loopback that leads to the server's gateway, for this user's processes. Returns the port. */
export async function openTunnel(session: RpcClient): Promise<number> {
  const admit = ownUser();
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    socket.on("error", () => reset(socket));
    if (admit(socket) === undefined) void carry(socket, session);
    else reset(socket);
  });
  await once(server.listen({ host: "127.0.0.1", port: 0 }).unref(), "listening");
  return (server.address() as AddressInfo).port;
}

async function carry(socket: Socket, session: RpcClient): Promise<void> {
  const broken = new AbortController();
  socket.once("error", () => broken.abort());
  try {
    const answer = session.stream("gatewayConnection", [received(socket)], { signal: broken.signal });
    for await (const bytes of answer) await send(socket, bytes as Uint8Array);
    socket.destroySoon();
  } catch (error) {
    if (!socket.destroyed) warn([`reaching the gateway: ${toCellError(error).message}`]);
    reset(socket);
  }
}
