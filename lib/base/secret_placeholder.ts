/** `{secret:NAME}` in the commands and mounts of an image, for programs that read no password from a variable. */
import { CellError } from "./errors.ts";

const PLACEHOLDER = /\{secret:([A-Za-z_]\w*)\}/g;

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
