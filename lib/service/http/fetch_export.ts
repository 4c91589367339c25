/** A module's default export that `Bun.serve` accepts: `{ fetch }`, an app of Hono, or `{ routes }`. */
export interface FetchExport {
  fetch?: (request: Request, server: unknown) => unknown;
  error?: (error: unknown) => unknown;
  routes?: object;
  websocket?: object;
}

/** Whether a default export answers HTTP requests. An object with `stop` is a server that listens already. */
export function isFetchExport(exported: unknown): exported is FetchExport {
  if (typeof exported !== "object" || exported === null) return false;
  const { fetch, stop } = exported as { fetch?: unknown; stop?: unknown };
  return typeof stop !== "function" && (typeof fetch === "function" || hasRoutes(exported));
}

/** Whether an export has Bun's `routes`. The `routes` of an app of Hono are a list, and mean something else. */
export function hasRoutes({ routes }: FetchExport): boolean {
  return typeof routes === "object" && routes !== null && !Array.isArray(routes);
}
