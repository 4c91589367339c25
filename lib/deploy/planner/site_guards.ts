/** The checks of `password` and `allow_from`. Each worker applies those of its release, and the gateway those of any release. */
import { CellError } from "../../base/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";

const GUARDS = [
  { name: "password", pending: "password-pending" },
  { name: "allow_from", pending: "allow-from-pending" },
] as const;

/** Refuses to keep a release without a guard beside a release with one, and warns that a first guard may be undone. */
export function checkGuardChanges(context: Context, { services, options }: Draft): void {
  for (const { preview: { isNew, changes }, built: { service } } of services) {
    if (isNew) continue;
    for (const { name, pending } of GUARDS) {
      const change = changes.find(({ key }) => key === `http.${name}`);
      const fact = change && conflictOf(service, name, change);
      if (fact === undefined) continue;
      if (options.parallel || options.canary !== undefined) {
        const flag = options.parallel ? "--parallel" : "--canary";
        throw new CellError("FAILED_PRECONDITION", `${fact}. Deploy this change without ${flag}`);
      }
      if (change!.before === null) {
        report(context, pending, service, `${fact}. If this release fails, the site is open again`);
      }
    }
  }
}

/** Says why the releases before and after a change cannot share the visitors; undefined if they can. */
function conflictOf(
  service: string,
  name: string,
  { before, after }: { before: unknown; after: unknown },
): string | undefined {
  if (before === null) return `${service} gets its first ${name}, and its earlier releases cannot check it`;
  if (after === null) {
    return `${service} drops its ${name}, but it applies to visitors while an earlier release still has it`;
  }
  return name === "allow_from"
    ? `${service} changes its ${name}, and each release refuses the other's visitors`
    : undefined;
}
