import { WAIT_MS_MAX } from "../../../harness/until.ts";

/** Something that a case waited for never came. */
export class WaitTimeout extends Error {}

/** Resolves as the promise does. Throws WaitTimeout after a time that only a defect takes. */
export async function waitWithTimeout<Value>(promise: Promise<Value>, what: string): Promise<Value> {
  const { promise: late, reject } = Promise.withResolvers<never>();
  const waitMs = Number(process.env["WAIT_MS"] ?? WAIT_MS_MAX);
  const timer = setTimeout(() => reject(new WaitTimeout(`waited ${waitMs} ms for ${what}`)), waitMs);
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}
