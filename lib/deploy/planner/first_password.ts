/** Each worker checks its own release's password. The gateway asks for one as soon as any release has it. */
import { CellError } from "../../base/mod.ts";
import { mergedChanges } from "../consequences/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";

/** Refuses to keep a release without a password beside the first one that has it, and warns of a rollback. */
export function checkFirstPassword(context: Context, { services, options }: Draft): void {
  for (const { previews, built: { service } } of services) {
    const changes = mergedChanges(previews.filter(({ preview }) => !preview?.isNew));
    if (!changes.some(({ key, before }) => key === "http.password" && before === null)) continue;
    const fact = `${service} gets its first password, and its earlier releases cannot check it`;
    if (options.parallel || options.canary !== undefined) {
      const flag = options.parallel ? "--parallel" : "--canary";
      throw new CellError("FAILED_PRECONDITION", `${fact}. Deploy the password without ${flag}`);
    }
    report(context, "password-pending", service, `${fact}. If this release fails, the site is open again`);
  }
}
