/** Coolify's templates are Compose files with variables that Coolify fills in. */
import { validName } from "../proposal/mod.ts";
import type { Form, Passwords } from "./passwords.ts";

/** Matches a variable with the address of a site. As a key of `environment`, it makes its service that site. */
export const SITE_VARIABLE: RegExp = /^SERVICE_(URL|FQDN)_(.+?)(?:_(\d+))?$/;
/** The domain that stands in for the host names until the user has chosen them. Nobody can register it. */
export const UNCHOSEN_DOMAIN = "host.invalid";

const TEMPLATE =
  /^# (?:slogan|category):|^[ -]+["']?SERVICE_(?:URL|FQDN)_\w+["']?:?$|\$\{?SERVICE_(?:PASSWORD|BASE64|FQDN)_/m;
const RANDOM_VARIABLE = /^SERVICE_(PASSWORD(?:WITHSYMBOLS)?|BASE64|REALBASE64|HEX|SUPABASE[A-Z]+)_(?:(32|64|128)_)?/;
const USER_LENGTH_MAX = 16;

/** Returns the lookup of the variables that Coolify would set for the text of a file. It finds none for other files. */
export function coolifyVariables(text: string, passwords: Passwords): (name: string) => string | undefined {
  if (!TEMPLATE.test(text)) return () => undefined;
  // The first default of a variable counts for all its uses, and `:?` has a default instead of a message.
  const defaults = new Map(
    [...text.matchAll(/\$\{(\w+):?[-?]([^${}\n\\\0]+)\}/g)].reverse().map(([, name, value]) => [name, value]),
  );
  return (name) => {
    const [, form, site] = SITE_VARIABLE.exec(name) ?? [];
    if (site) return `${form === "URL" ? "https://" : ""}${validName(site)}.${UNCHOSEN_DOMAIN}`;
    const [, user] = /^SERVICE_(?:LOWERCASE)?USER_(.+)/.exec(name) ?? [];
    if (user) return passwords.inventedName(`user${user.toLowerCase().replaceAll("_", "")}`.slice(0, USER_LENGTH_MAX));
    const [, kind, size = "32"] = RANDOM_VARIABLE.exec(name) ?? [];
    return kind ? passwords.random(name, formOf(kind, Number(size))) : defaults.get(name);
  };
}

/** The port of a template's site, from the comments at its top. */
export function templatePort(text: string): number | undefined {
  return Number(/^# port: *(\d{1,5})$/m.exec(text)?.[1]) || undefined;
}

/** A generated secret has 64 hexadecimal digits, but the key of a cipher needs an exact length. */
function formOf(kind: string, size: number): Form {
  if (kind.startsWith("SUPABASE")) return { wanted: "a token that is signed with the JWT secret" };
  if (kind === "PASSWORDWITHSYMBOLS") return { wanted: "a password with capitals and symbols" };
  if (size !== 32) return {};
  // Hexadecimal digits are digits of Base64 too.
  return { cut: kind === "REALBASE64" ? { length: 42, suffix: "A=" } : { length: 32, suffix: "" } };
}
