import { inheritedPolicy, refuseInThread } from "./thread_import_policy.ts";

/** This module's URL, valid in the compiled binary too. New threads preload it before their own code. */
export const url = import.meta.url;

if (!Bun.isMainThread) {
  const policy = inheritedPolicy();
  if (policy !== undefined) refuseInThread(policy);
}
