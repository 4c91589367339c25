/** The rules for `redirect_from`, `password` and `allow_from` of `[cell.http]`. */
import type { KeyReader } from "../../host/toml/mod.ts";
import type { ProgramSettings } from "../../service/proxy_protocol/mod.ts";
import type { HttpSettings } from "../../service/http_settings/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";

/** The hosts that a site owns: those that it serves, and those that it redirects. */
export function claimedHosts(http: Pick<HttpSettings, "hosts" | "redirectFrom"> | undefined): string[] {
  return [...http?.hosts ?? [], ...http?.redirectFrom ?? []];
}

/** Says why a public port would reach a site past its guard; undefined if none does. */
export function guardBypass({ http, image, ports = {} }: ProgramSettings): string | undefined {
  const [port] = Object.entries(ports).find(([, target]) => target === "{port}" || target === image?.port) ?? [];
  const guard = guardOf(http);
  if (port === undefined || guard === undefined) return undefined;
  return `port ${port} of [cell.ports] leads to the site without its ${guard}. Remove the port or the ${guard}`;
}

/** Returns the name of a key that keeps visitors out. */
function guardOf(http: HttpSettings | undefined): "password" | "allow_from" | undefined {
  if (http?.password !== undefined) return "password";
  return http?.allowFrom && "allow_from";
}

/** Throws if one of these keys contradicts another key. */
export function assertSiteSettings(reader: KeyReader, settings: ProgramSettings, http: HttpSettings): void {
  const { hosts, redirectFrom = [] } = http;
  const refused = (key: string, why: string): Error => reader.refused(["cell", "http", key], why);
  if (redirectFrom.length > 0 && (hosts[0] ?? "*").startsWith("*")) {
    throw refused("redirect_from", 'it leads to the first name in hosts. Put a name without "*" there');
  }
  const both = redirectFrom.find((host) => hosts.includes(host));
  if (both !== undefined) throw refused("redirect_from", `${both} is in hosts too. Remove it from one of them`);
  const guard = guardOf(http);
  if (guard === undefined) return;
  const bypass = guardBypass(settings);
  if (bypass !== undefined) throw refused(guard, bypass);
  if (reader.read(CELL_KEYS.service).isPublic) {
    throw refused(guard, "with [cell] public = true, other clusters would reach the site without it");
  }
}
