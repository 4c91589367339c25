/**
 * The templates of `[cell.env]`. A template travels as its variable's value, behind a mark. It is therefore sealed,
 * overridden and rolled back like any other value. The worker fills it in, since only the worker knows the ports of
 * `uses`.
 */
import { CellError } from "./errors.ts";

/** The start of a value that is a template, with the version of the syntax. */
const MARK = "\x1Fcell-template-1\x1F";
/** Matches `$$`, `${NAME}`, `${NAME:0:LENGTH}`, and the start of a malformed reference. */
const TOKEN = /\$\$|\$\{(?:([A-Za-z_]\w*)(?::0:([1-9]\d*))?\})?/g;

/** Matches `{host}` and `{port}` in a template, and the tokens whose braces are no placeholders. */
const PLACEHOLDER = /\$\$|\$\{\w+\}|\{(host|port)\}/g;
/** The names for which the two placeholders stand. No secret has such a name. */
const OWN_ADDRESS = { host: "CELL_OWN_HOST", port: "CELL_OWN_PORT" } as const;

type Variables = Readonly<Record<string, string | undefined>>;

/** Returns the value that stands for a template. */
export function templateValue(template: string): string {
  return MARK + template;
}

/** Returns the template for which a value stands, or undefined for a plain value. */
export function templateIn(value: string | undefined): string | undefined {
  return value?.startsWith(MARK) ? value.slice(MARK.length) : undefined;
}

/**
 * Turns a value with `{port}` into a template for the instance's own address. `{host}` counts only beside `{port}` or as
 * the whole value, because formats of logs and URLs often have it.
 */
export function withOwnAddress(value: string): string {
  const template = templateIn(value) ?? value.split("$").join("$$");
  if (!/(?<!\$)\{port\}|^\{host\}$/.test(template)) return value;
  return templateValue(
    template.replace(PLACEHOLDER, (all, part?: "host" | "port") => part ? `\${${OWN_ADDRESS[part]}}` : all),
  );
}

/** The values of `{host}` and `{port}` for `filledTemplates`. A task has no port, and 0 leads to no other server. */
export function ownAddress(host: string = "127.0.0.1", port: number | string = 0): Record<string, string> {
  return { [OWN_ADDRESS.host]: host, [OWN_ADDRESS.port]: String(port) };
}

/** Whether a value is a template with the instance's own address. */
export function hasOwnAddress(value: string): boolean {
  return namesInTemplate(templateIn(value) ?? "").some((name) => name in ownAddress());
}

/** Returns the variables that are not templates. */
export function plainVariables(variables: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(Object.entries(variables).filter(([, value]) => templateIn(value) === undefined));
}

/** Returns the names to which a template refers. Throws RangeError for a malformed reference. */
export function namesInTemplate(template: string): string[] {
  return [...template.matchAll(TOKEN)].filter(([token]) => token !== "$$").map(({ 1: name, index }) => {
    if (name !== undefined) return name;
    // The message leaves the text out, because it may hold a password.
    throw new RangeError(`expected \${NAME} at character ${index + 1} of the template. Write $$ for a dollar sign`);
  });
}

/** Returns each LENGTH of a `${NAME:0:LENGTH}` for this name in the templates among `variables`. */
export function templateSlices(variables: Variables, name: string): number[] {
  return Object.values(variables).flatMap((value) => [...templateIn(value)?.matchAll(TOKEN) ?? []])
    .flatMap(([, used, length]) => used === name && length !== undefined ? Number(length) : []);
}

/** Whether Cell sets or withholds a variable, differently for instances and for tasks. */
export function isHiddenFromTemplates(name: string): boolean {
  return /^(?:HOST$|PORT$|CELL_)/.test(name);
}

/** Returns the start of the names NAME_HOST and NAME_PORT for a service in `uses`. */
export function addressPrefix(used: string): string {
  return `${used.toUpperCase().replaceAll("-", "_")}_`;
}

/** Returns the templates among `variables`, filled in from `values`. Throws FAILED_PRECONDITION for a missing value. */
export function filledTemplates(variables: Variables, values: Variables = variables): Record<string, string> {
  const filled: Record<string, string> = {};
  for (const [variable, written] of Object.entries(variables)) {
    const template = templateIn(written);
    if (template === undefined) continue;
    filled[variable] = template.replace(
      TOKEN,
      (_, name: string | undefined, length: string | undefined, index: number) => {
        if (name === undefined) return "$";
        const value = values[name];
        if (typeof value !== "string" || templateIn(value) !== undefined) {
          throw new CellError("FAILED_PRECONDITION", `the template of ${variable} needs ${name}, which is not set`);
        }
        const text = value.slice(0, Number(length ?? Infinity));
        return isUrlComponent(template.slice(0, index), template.slice(index)) ? percentEncoded(text) : text;
      },
    );
  }
  return filled;
}

/** Whether the place between two texts lies in the user, the password or a query value of a URL. */
function isUrlComponent(before: string, after: string): boolean {
  const [, ...urls] = before.split(/[\s"']/).at(-1)!.split("://");
  const url = urls.at(-1);
  if (url === undefined) return false;
  // A query goes on after a value that is a URL itself.
  const fieldAt = Math.max(url.lastIndexOf("?"), url.lastIndexOf("&"));
  if (fieldAt !== -1 && urls.some((one) => one.includes("?"))) return url.includes("=", fieldAt);
  return !/[/;]/.test(url) && /^[^/?\s"';]*@/.test(after);
}

function percentEncoded(value: string): string {
  // An apostrophe would end a URL that stands in quotes.
  return encodeURIComponent(value.toWellFormed()).replaceAll("'", "%27");
}
