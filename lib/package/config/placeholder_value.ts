/** Matches what the author of a template writes where the user's own value belongs. */
const PLACEHOLDER =
  /(?<!ex)(?:change|replace)[-_ ]?(?:me|this)(?![a-z])|^(?:change|replace)(?:me|this)|^(?:your|replace[-_ ]with)[-_]|[-_]here$|^<[^<>@]+>$|^(?:x{3,}|placeholder)$/i;

/** Whether a value such as `changethis` only asks for a secret. Anybody who has seen the template knows it. */
export function isPlaceholder(value: string): boolean {
  return PLACEHOLDER.test(value);
}
