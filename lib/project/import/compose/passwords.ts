import { orElse } from "../../../base/mod.ts";
import type { Use } from "./variables.ts";

/** Matches the mark that stands for a password in a text. No Compose file can contain its zero bytes. */
const MARK = /\0(\d+)\0/g;
const SECRET_NAME =
  /(?:PASSW(?:OR)?D|PASSPHRASE|(?<!BY|COM|PROXY_)PASS|.PWD|_PW|SECRET|TOKEN|KEY|KEY_BASE|SALT|PEPPER|CREDENTIAL)S?(?:_HASH|_BASE64|_?\d)?$|(?:^|_)(?:PASSWORD|SECRET)_/i;
/** Matches the names of public values, and of settings about passwords. */
const PLAIN_NAME =
  /PUBLI(?:C|SHABLE)|SITE_?KEY|PREFIX|_(?:FILE|PATH|DIR|D?ID|NAME|URL|TYPE|METHOD|POLICY|LENGTH|ENCRYPTION|PROVIDER|SHA|VERSION|IMAGE|TAG)$/i;
const PLAIN_VALUE = /^(?:|true|false|yes|no|on|off|null|none|[01]|(?:file:\/\/|\.)?(?:\/[a-z_.][a-z\d_.-]*){2,})$/;
/** Matches the names of logins that somebody else has issued. */
const FOREIGN_NAME = /SMTP|MAIL|LDAP|OAUTH|OIDC|STRIPE|GITHUB|GOOGLE|LICENSE/i;
const EXAMPLE_VALUE = /^(?:test|example|change_?me|[a-z_]*password|your[-_].*)$/;
/** Each matches the text before a password, and the password. */
const PASSWORD_PLACES: readonly RegExp[] = [
  /(:\/\/[^\s:/@]*:)([^\s/"']+)(?=@)/g,
  /(^\w+:)(\S+)(?=@tcp\()/g,
  /((?:password|passwd|pwd|secret|token|api[-_]?key|master[-_]key)(?:=|": ?(?="))["']?)((?<=")[^"]+|(?<=')[^']+|[^\s;&"']+)/gi,
  /((?:\brequirepass|\bmasterauth|--(?!no-|skip-)[\w.-]{0,40}(?:pass|password|secret|token))[ =]["']?)((?<=")[^"]+|(?<=')[^']+|[^\s;"'-][^\s;"']*)/gi,
  /(\b(?:(?:redis|valkey)-cli\b.{0,200}? -a |(?:mysql|mariadb)[\w-]* (?:.{0,200}? )?-p)["']?)([^\s;"']+)/g,
  /(^neo4j\/)(.+)/g,
];

/** The demands on a random value. */
export interface Form {
  /** Describes the value, if only the user can provide it. */
  readonly wanted?: string;
  /** Makes the value from the start of a generated secret. */
  readonly cut?: { readonly length: number; readonly suffix: string };
}

/** A password or key of the project. */
export interface Password extends Form {
  /** The variable in which it was first found. */
  readonly name: string;
  /** The text that stands for it. */
  readonly mark: string;
  /** Undefined if the variable is not set. */
  readonly value?: string | undefined;
  readonly at?: string;
  /** Whether the file asks for a random value. */
  readonly isRandom?: boolean;
  /** Whether Compose refuses to start without a value. */
  isRequired?: boolean;
}

/** Replaces passwords with marks. Equal passwords get one mark, so that a server and its clients share a secret. */
export class Passwords {
  readonly all: Password[] = [];
  readonly #byIdentity = new Map<string, Password>();
  readonly #exempt = new Set<string>();

  /** The mark for a use of a variable, if that is a password. */
  ofUse({ name, value, isRequired, at }: Use): string | undefined {
    if (!this.#isPassword(name, value)) return undefined;
    // A login that somebody else issues has no real default, but often an example.
    const isExample = FOREIGN_NAME.test(name) && EXAMPLE_VALUE.test(value ?? "");
    const password = this.add(name, isExample ? undefined : value, at);
    password.isRequired ||= isRequired;
    return password.mark;
  }

  /** Records a password. */
  add(name: string, value: string | undefined, at: string, isForeign = FOREIGN_NAME.test(name)): Password {
    return this.#intern(value === undefined ? name : `${isForeign}=${value}`, { name, value, at });
  }

  /** The mark for a random value. */
  random(name: string, form: Form): string {
    return this.#intern(name, { name, isRandom: true, ...form }).mark;
  }

  /** Returns `value`, and never takes it for a password. */
  exempt(value: string): string {
    this.#exempt.add(value);
    return value;
  }

  /** Hides the value of a variable, or the passwords within it. */
  hideValue(name: string, value: string, at: string): string {
    if (this.#isPassword(name, value)) return this.add(name, value, at).mark;
    if (/AUTH$|LOGIN$/i.test(name) && /^[\w.@-]+:[^/\0][^\0]*$/.test(value)) return this.add(name, value, at).mark;
    const text = this.hideWithin(`${name.replace(/_(?:UR[LI]|DSN)$/, "")}_PASSWORD`, value, at);
    return !hasMark(text) && hasToken(name, text) ? this.add(name, text, at).mark : text;
  }

  /** Hides the passwords in a URL, a connection string or a script. `name` names those that are new. */
  hideWithin(name: string, text: string, at: string): string {
    return PASSWORD_PLACES.reduce(
      (result, place) =>
        result.replace(place, (all, before: string, found: string, index: number) => {
          // A shell replaces `$NAME` itself.
          if (hasMark(found) || /^\\?(?:[$`]|$)/.test(found) || isPlain(found)) return all;
          const value = before.startsWith("://") ? orElse(() => decodeURIComponent(found), found) : found;
          const isForeign = /^@[\w-]+\.[a-z]/.test(result.slice(index + all.length));
          return before + this.add(name, value, at, isForeign).mark;
        }),
      text,
    );
  }

  /** Hides the passwords in the words of a command, in which an option may announce the next word. */
  hideInWords(name: string, words: readonly string[], at: string): string[] {
    return words.map((word, index) => {
      const previous = words[index - 1] ?? "";
      const isValue =
        /^--?(?!no-|skip-)[\w.-]*(?:pass|password|secret|token|masterauth|(?:api|master|secret)-?key)$/i.test(
          previous,
        ) ||
        (previous === "-a" && words[0]!.endsWith("-cli"));
      if (isValue && !word.startsWith("-")) return this.hideValue(name, word, at);
      const isOfMysql = /^(?:mysql|mariadb)/.test(words[0]!) && word.startsWith("-p");
      return isOfMysql ? `-p${this.hideValue(name, word.slice(2), at)}` : this.hideWithin(name, word, at);
    });
  }

  /** The passwords whose marks are in a text. */
  within(text: string): Password[] {
    return [...new Set([...text.matchAll(MARK)].map(([, index]) => this.all[Number(index)]!))];
  }

  /** Replaces the marks in a text. */
  replace(text: string, by: (password: Password) => string): string {
    return text.replace(MARK, (_, index) => by(this.all[Number(index)]!));
  }

  #isPassword(name: string, value: string | undefined): boolean {
    if (!SECRET_NAME.test(name) || PLAIN_NAME.test(name)) return false;
    if (value === undefined) return true;
    const isAmount = /^\d{1,6}[a-z]?$/.test(value) && !/(?:PASS|WORD|WD|PW|SECRET|KEY|TOKEN)$/i.test(name);
    return !hasMark(value) && !isPlain(value) && !isAmount && !this.#exempt.has(value);
  }

  #intern(identity: string, found: Omit<Password, "mark">): Password {
    if (!this.#byIdentity.has(identity)) {
      this.all.push({ ...found, mark: `\0${this.all.length}\0` });
      this.#byIdentity.set(identity, this.all.at(-1)!);
    }
    return this.#byIdentity.get(identity)!;
  }
}

/** Whether a password is hidden in a text. */
export function hasMark(text: string): boolean {
  return text.includes("\0");
}

function isPlain(value: string): boolean {
  return PLAIN_VALUE.test(value.includes("/") ? value : value.toLowerCase());
}

/** Whether a value has a private key, a password's hash, or a long random part as the URL of a webhook has. */
function hasToken(name: string, value: string): boolean {
  if ((PLAIN_NAME.test(name) && !name.endsWith("URL")) || /sha256:|^ssh-|BEGIN CERT/.test(value)) return false;
  return /PRIVATE KEY-|\$(?:2[aby]|apr1|argon2\w*)\$|^[sr]k[-_]\w/.test(value) ||
    (value.match(/[a-z\d]{24,}/gi) ?? []).some((part) => /\d\D+\d/.test(part));
}
