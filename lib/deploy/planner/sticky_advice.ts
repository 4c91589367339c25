import { programSettings } from "../../package/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";

/** Warns of a site that seems to expect `consistent-hash` to keep each visitor with one instance. */
export function checkSticky(context: Context, { packages }: Draft): void {
  for (const { service, config } of packages) {
    const { http } = programSettings(config);
    if (http === undefined || http.sticky || config.routing?.own.strategy !== "consistent-hash") continue;
    const text = `${service}: consistent-hash groups typed calls, not a visitor's requests. ` +
      "To keep each visitor with one instance, set sticky = true below [cell.http]";
    report(context, "not-sticky", service, text);
  }
}
