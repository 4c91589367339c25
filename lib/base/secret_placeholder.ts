/** `{secret:NAME}` in the commands and mounts of an image, for programs that read no password from a variable. */
import { CellError } from "./errors.ts";
import { hasUsualQuoting, isShellCall, openQuoteOf } from "./shell_script.ts";

const PLACEHOLDER = /\{secret:([A-Za-z_]\w*)\}/g;
/** Matches the values in which a shell interprets nothing. */
const PLAIN_VALUE = /^[\w.,:/@%+=-]+$/;

/** Whether a text is one placeholder, and nothing else. */
export function isSecretPlaceholder(text: string): boolean {
  return text.match(PLACEHOLDER)?.[0] === text;
}

/** Replaces the placeholders in a text. Throws FAILED_PRECONDITION if a secret is not set. */
export function withSecrets(text: string, secrets: Readonly<Record<string, string>>): string {
  return text.replace(PLACEHOLDER, (placeholder, name: string) => {
    if (Object.hasOwn(secrets, name)) return secrets[name]!;
    throw new CellError("FAILED_PRECONDITION", `${placeholder} needs the secret ${name}, which is not set`);
  });
}

/**
 * Replaces the placeholders in a command. In the script of `sh -c` it quotes each value, which the shell would otherwise
 * shorten at a `$`, or run in part. Throws FAILED_PRECONDITION if a secret is not set, or cannot be quoted.
 */
export function withSecretWords(words: readonly string[], secrets: Readonly<Record<string, string>>): string[] {
  return words.map((word, index) => {
    if (!isShellCall(words.slice(0, index))) return withSecrets(word, secrets);
    return word.replace(PLACEHOLDER, (placeholder, name: string, offset: number) => {
      const value = withSecrets(placeholder, secrets);
      if (PLAIN_VALUE.test(value)) return value;
      const before = word.slice(0, offset);
      const quote = openQuoteOf(before);
      if (hasUsualQuoting(before)) return `${quote}'${value.replaceAll("'", "'\\''")}'${quote}`;
      const why = "the shell would interpret characters of its value, and Cell cannot quote it at this place";
      throw new CellError("FAILED_PRECONDITION", `inserting ${placeholder}: ${why}. Write "$${name}" instead`);
    });
  });
}
