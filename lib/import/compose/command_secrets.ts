/** Writes the secrets into a command. A shell's script reads them from variables, so that it does not interpret them. */
import { hasUsualQuoting, isShellCall, openQuoteOf } from "../../base/mod.ts";
import type { Context } from "./context.ts";
import { hasMark, type Password, Passwords } from "./passwords.ts";
import type { Secrets } from "./secrets.ts";
import type { Service } from "./service.ts";

/** Returns the words of a service's command `key`, with secrets in place of the marks of passwords. */
export function commandWithSecrets(
  { passwords, notes }: Context,
  service: Service,
  key: string,
  words: readonly string[],
  names: Secrets["names"],
): string[] {
  const entrypoint =
    [...service.commands].find(([other]) => other !== key && other === key.replace(/command$/, "entrypoint"))?.[1] ??
      [];
  return words.map((word, index) =>
    passwords.replace(word, (password, offset) => {
      const name = names.get(password);
      if (name === undefined) return "";
      if (isShellCall([...entrypoint, ...words.slice(0, index)])) {
        const before = word.slice(0, offset);
        if (hasUsualQuoting(before)) return variableAfter(before, name);
        notes.mention(
          service.entry.get(key).at,
          `${service.name}: Cell cannot quote ${name} in ${key}, so it starts only if that value has letters and digits alone`,
        );
      }
      return `{secret:${name}}`;
    })
  );
}

/**
 * Rewrites the commands of a program without an image, so that a shell takes their passwords from variables. Returns
 * the names of these secrets too.
 */
export function withPasswordVariables(
  commands: readonly (readonly string[] | undefined)[],
): { commands: (readonly string[] | undefined)[]; secrets: string[] } {
  const passwords = new Passwords();
  const nameOf = (password: Password): string => `COMMAND_SECRET_${passwords.all.indexOf(password) + 1}`;
  const rewritten = commands.map((command) => {
    const words = passwords.hideInWords("PASSWORD", command ?? [], "command");
    if (!words.some(hasMark)) return command;
    const quoted = words.map(scriptWord);
    const isScript = words.length === 3 && isShellCall(words.slice(0, 2));
    const script = isScript ? words[2]! : `exec ${quoted.join(" ")}`;
    const text = passwords.replace(script, (one, offset) => variableAfter(script.slice(0, offset), nameOf(one)));
    return [...isScript ? words.slice(0, 2) : ["sh", "-c"], text];
  });
  return { commands: rewritten, secrets: passwords.all.map(nameOf) };
}

/** Quotes a word for a script, and keeps the marks of its passwords. */
export function scriptWord(word: string): string {
  return /^[\w./:=@\0-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

/** Quotes a variable for its place in a script. The `?` ends the script if the image's entrypoint has removed it. */
function variableAfter(script: string, name: string): string {
  const openQuote = openQuoteOf(script);
  return openQuote === '"' ? `\${${name}?}` : `${openQuote}"\${${name}?}"${openQuote}`;
}
