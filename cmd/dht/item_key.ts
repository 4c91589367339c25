import { Option } from "@commander-js/extra-typings";
import { UsageError } from "../../lib/base/mod.ts";

/** Creates `--plain-salt`, for the mutable items of other programs, whose salt is not the SHA-1 of a key. */
export function plainSaltOption() {
  return new Option("--plain-salt", "the key is the salt itself, as other programs have it; no key: no salt");
}

/** The fields of a request that name a mutable item. Only a plain salt may be empty or absent. Throws UsageError. */
export function itemKey(key: string | undefined, plainSalt: true | undefined): { key: string; plain_salt?: true } {
  if (plainSalt) return { key: key ?? "", plain_salt: true };
  if (key) return { key };
  const found = key === undefined ? "none" : "an empty word";
  throw new UsageError(`expected a key, found ${found}; an item without a salt needs --plain-salt`);
}

/** Returns the request fields for an immutable item. Throws UsageError if the hash is missing. */
export function itemHash(hash: string | undefined): { key: string } {
  if (hash) return { key: hash };
  throw new UsageError("expected the hash of an immutable value, found none");
}
