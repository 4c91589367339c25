/** Each worker checks its own release's password. The gateway asks for one as soon as any release has it. */
import { CellError } from "../../base/mod.ts";
import { mergedChanges } from "../consequences/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";

/** Refuses to keep a release without a password beside a release with one, and warns that a first password may be undone. */
export function checkPasswordChange(context: Context, { services, options }: Draft): void {
  for (const { previews, built: { service } } of services) {
    const changes = mergedChanges(previews.filter(({ preview }) => !preview?.isNew));
    const change = changes.find(({ key, before, after }) =>
      key === "http.password" && (before === null || after === null)
    );
    if (change === undefined) continue;
    const isFirst = change.before === null;
    const fact = isFirst
      ? `${service} gets its first password, and its earlier releases cannot check it`
      : `${service} drops its password, but visitors need it while an earlier release still has it`;
    if (options.parallel || options.canary !== undefined) {
      const flag = options.parallel ? "--parallel" : "--canary";
      throw new CellError("FAILED_PRECONDITION", `${fact}. Deploy this change without ${flag}`);
    }
    if (isFirst) report(context, "password-pending", service, `${fact}. If this release fails, the site is open again`);
  }
}
