/** Keeps a site closed that a proxy has guarded. The user who adds `hosts` may not have read the import's notes. */
import { HTTP_KEYS } from "../../service/http_settings/mod.ts";
import { type Setting, setting, SITE_PASSWORD } from "../proposal/mod.ts";
import type { Context } from "./context.ts";
import type { ProxyStep } from "./proxied.ts";
import type { Service } from "./service.ts";
import { siteSigns } from "./site_signs.ts";
import { problemOf } from "./value_problem.ts";

const GUARDS: readonly ProxyStep["kind"][] = ["password", "addresses", "login", "unknown"];

/** Returns the keys of `[cell.http]` for a site's guards. A password stands in for each that Cell does not have. */
export function guardSettings(context: Context, service: Service): Setting[] {
  const list = carriedList(context, service);
  const others = guardsOf(context, service).filter(({ kind }) => kind !== "addresses" || list === undefined);
  return [
    ...setting("cell.http", "allow_from", list, "The addresses that the proxy has admitted."),
    ...others.length > 0 || context.proxyGuards.length > 0 ? [SITE_PASSWORD] : [],
  ];
}

/** Returns the ranges for `allow_from`; undefined unless one plain list stands for all checks of the address. */
export function carriedList(context: Context, service: Service): string[] | undefined {
  const [first, ...others] = guardsOf(context, service).filter(({ kind }) => kind === "addresses");
  if (first?.ranges === undefined || others.some(({ ranges }) => !Bun.deepEquals(ranges, first.ranges))) {
    return undefined;
  }
  return problemOf(HTTP_KEYS.allowFrom.type, [...first.ranges]) === undefined ? [...first.ranges] : undefined;
}

function guardsOf(context: Context, service: Service): ProxyStep[] {
  return [service, ...service.guests].flatMap((member) => siteSigns(context, member).steps)
    .filter(({ kind }) => GUARDS.includes(kind));
}
