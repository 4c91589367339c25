import { WAIT_MS_MAX } from "../../../harness/until.ts";

/** Something that a case waited for never came. */
export class NeverCame extends Error {}

/** Resolves as the promise does. Throws NeverCame after a time that only a defect takes. */
export async function patiently<Value>(promise: Promise<Value>, what: string): Promise<Value> {
  const { promise: late, reject } = Promise.withResolvers<never>();
  const waitMs = Number(process.env["WAIT_MS"] ?? WAIT_MS_MAX);
  const timer = setTimeout(() => reject(new NeverCame(`waited ${waitMs} ms for ${what}`)), waitMs);
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}
