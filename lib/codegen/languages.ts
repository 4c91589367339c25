import { c } from "./c/mod.ts";

import { go } from "./go/mod.ts";

import { java } from "./java/mod.ts";
import type { Language } from "./model/mod.ts";
import { python } from "./python/mod.ts";

import { rust } from "./rust/mod.ts";

import { typescript } from "./typescript/mod.ts";

/** Every language, in the order of the help. */
export const LANGUAGES: readonly Language[] = [
  python,
  go,
  typescript,
  rust,
  java,
  c,
];

/** Looks up a language by name or alias, ignoring case. */
export function languageNamed(name: string): Language | undefined {
  const wanted = name.toLowerCase();
  return LANGUAGES.find((language) => language.name === wanted || language.aliases.includes(wanted));
}
