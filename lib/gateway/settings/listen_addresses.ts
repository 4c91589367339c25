import type { GatewaySettings, ListenAddress } from "../../host/home/mod.ts";

/** The listeners of a gateway, by their keys in `[gateway]`. */
export type ListenerName = "http" | "consul" | "dns" | "public_http" | "public_https";

/** The address of each listener that the settings turn on. */
export function wantedListeners(settings: GatewaySettings): Map<ListenerName, ListenAddress> {
  const wanted = new Map<ListenerName, ListenAddress>();
  for (const name of ["http", "consul", "dns"] as const) if (settings[name]) wanted.set(name, settings[name]);
  if (settings.isPublic) wanted.set("public_http", settings.publicHttp).set("public_https", settings.publicHttps);
  return wanted;
}
