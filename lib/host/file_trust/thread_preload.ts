import { inheritedPolicy, refuseInThread } from "./thread_import_policy.ts";

/** Where the runtime finds this module, also inside of the binary: new threads load it before their own code. */
export const url = import.meta.url;

if (!Bun.isMainThread) {
  const policy = inheritedPolicy();
  if (policy !== undefined) refuseInThread(policy);
}
