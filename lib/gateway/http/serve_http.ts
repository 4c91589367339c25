import { errorResponse } from "../error_response.ts";
import type { Gateway } from "../gateway.ts";

/** Opens the HTTP listener. */
export async function serveHttp({ routes, listeners, gateAt }: Gateway): Promise<void> {
  routes.get("/healthz", (c) => c.text("ok\n"));
  routes.onError(errorResponse);
  await listeners.open("http", (address) => {
    const gate = gateAt(address);
    const server = Bun.serve({
      hostname: address.host,
      port: address.port,
      fetch: (request, server) => routes.fetch(request, { grant: gate.admit(request), server }),
      error: errorResponse,
    });
    return { port: server.port!, close: () => server.stop(true) };
  });
}
