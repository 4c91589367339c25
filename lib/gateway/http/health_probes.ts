import type { Gateway } from "../context/mod.ts";

/** `/healthz` says that the process answers, `/readyz` that a call has a chance here. Neither names a service or a node. */
export function probeResponse(path: "/healthz" | "/readyz", gateway: Gateway): Response {
  const problem = path === "/readyz" ? readinessProblem(gateway) : undefined;
  const headers = { "Cache-Control": "no-store" };
  return new Response(`${problem ?? "ok"}\n`, { status: problem === undefined ? 200 : 503, headers });
}

function readinessProblem({ stopping, view, services }: Gateway): string | undefined {
  if (stopping.aborted) return "the gateway is stopping";
  return view.state.hasAgent || services.names.size > 0 ? undefined : "no agent and no service run on this node";
}
