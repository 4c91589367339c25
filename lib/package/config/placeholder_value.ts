/** Match what the author of a template writes where the user's own value belongs. */
const PLACEHOLDERS = [
  /(?<!ex)(?:change|replace)[-_ ]?(?:me|this)(?![a-z])|^(?:change|replace)(?:me|this)|^replace[-_ ]with[-_]/i,
  /^your[-_][\w-]*(?:key|secret|token|password|id|here)(?![a-z])/i,
  /(?:key|secret|token|password|id|goes)[-_]here$/i,
  /^<[^<>@]+>$|^(?:x{3,}|placeholder)$/i,
];

/** Whether a value such as `changethis` only asks for a secret. Anybody who has seen the template knows it. */
export function isPlaceholder(value: string): boolean {
  return PLACEHOLDERS.some((pattern) => pattern.test(value));
}
