import type { Gateway } from "../gateway.ts";

/** `/healthz` says that the process answers, `/readyz` that a call has a chance here. Neither names a service or a node. */
export function probeResponse(path: "/healthz" | "/readyz", gateway: Gateway): Response {
  const obstacle = path === "/readyz" ? obstacleOf(gateway) : undefined;
  const headers = { "Cache-Control": "no-store" };
  return new Response(`${obstacle ?? "ok"}\n`, { status: obstacle === undefined ? 200 : 503, headers });
}

function obstacleOf({ stopping, view, services }: Gateway): string | undefined {
  if (stopping.aborted) return "the gateway is stopping";
  return view.state.hasAgent || services.names.size > 0 ? undefined : "no agent and no service run on this node";
}
