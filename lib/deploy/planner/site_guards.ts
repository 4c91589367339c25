/** The checks of `password` and `allow_from`. Each worker applies those of its release, and the gateway those of any release. */
import { CellError } from "../../base/mod.ts";
import { mergedChanges } from "../consequences/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";

const GUARDS = [
  { name: "password", pending: "password-pending" },
  { name: "allow_from", pending: "allow-from-pending" },
] as const;

/** Refuses to keep a release without a guard beside a release with one, and warns that a first guard may be undone. */
export function checkGuardChanges(context: Context, { services, options }: Draft): void {
  for (const { previews, built: { service } } of services) {
    const changes = mergedChanges(previews.filter(({ preview }) => !preview?.isNew));
    for (const { name, pending } of GUARDS) {
      const change = changes.find(({ key, before, after }) =>
        key === `http.${name}` && (before === null || after === null)
      );
      if (change === undefined) continue;
      const isFirst = change.before === null;
      const fact = isFirst
        ? `${service} gets its first ${name}, and its earlier releases cannot check it`
        : `${service} drops its ${name}, but it applies to visitors while an earlier release still has it`;
      if (options.parallel || options.canary !== undefined) {
        const flag = options.parallel ? "--parallel" : "--canary";
        throw new CellError("FAILED_PRECONDITION", `${fact}. Deploy this change without ${flag}`);
      }
      if (isFirst) report(context, pending, service, `${fact}. If this release fails, the site is open again`);
    }
  }
}
