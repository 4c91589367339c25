import { UsageError } from "../../lib/base/mod.ts";
import { authorityOf, isUsableKey, type PublicKey } from "../../lib/registry/mod.ts";
import { asUsage } from "../options/as_usage.ts";

/** Parses a public key into the form that records use. Throws `UsageError` unless the key can verify signatures. */
export function parsePublicKey(text: string): PublicKey {
  const key = asUsage(() => authorityOf(text));
  if (isUsableKey(key)) return key;
  throw new UsageError(`${key} is no key that can verify a signature. Check its digits`);
}
