/** The rules for `redirect_from` and `password` of `[cell.http]`. */
import type { KeyReader } from "../../host/toml/mod.ts";
import type { ProgramSettings } from "../../service/proxy_protocol/mod.ts";
import type { HttpSettings } from "../../service/http_settings/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";

/** The hosts that a site owns: those that it serves, and those that it redirects. */
export function claimedHosts(http: Pick<HttpSettings, "hosts" | "redirectFrom"> | undefined): string[] {
  return [...http?.hosts ?? [], ...http?.redirectFrom ?? []];
}

/** Says why a public port would reach a site without its password; undefined if none does. */
export function passwordBypass({ http, image, ports = {} }: ProgramSettings): string | undefined {
  const [port] = Object.entries(ports).find(([, target]) => target === "{port}" || target === image?.port) ?? [];
  if (port === undefined || http?.password === undefined) return undefined;
  return `port ${port} of [cell.ports] leads to the site without its password. Remove the port or the password`;
}

/** Throws if `redirect_from` or `password` contradicts another key. */
export function assertSiteSettings(reader: KeyReader, settings: ProgramSettings, http: HttpSettings): void {
  const { hosts, redirectFrom = [], password } = http;
  const refused = (key: string, why: string): Error => reader.refused(["cell", "http", key], why);
  if (redirectFrom.length > 0 && (hosts[0] ?? "*").startsWith("*")) {
    throw refused("redirect_from", 'it leads to the first name in hosts. Put a name without "*" there');
  }
  const both = redirectFrom.find((host) => hosts.includes(host));
  if (both !== undefined) throw refused("redirect_from", `${both} is in hosts too. Remove it from one of them`);
  const bypass = passwordBypass(settings);
  if (bypass !== undefined) throw refused("password", bypass);
  if (password !== undefined && reader.read(CELL_KEYS.service).isPublic) {
    throw refused("password", "with [cell] public = true, other clusters would reach the site without it");
  }
}
