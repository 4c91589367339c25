import { orElse } from "../../../base/mod.ts";
import { hasSecretShape, isMixedWord, isNamedPassword, isPlain, PASSWORD_PLACES } from "./password_signs.ts";
import type { Use } from "./variables.ts";

/** Matches the mark that stands for a password in a text. No Compose file can contain its zero bytes. */
const MARK = /\0(\d+)\0/g;
/** Matches the names of logins that somebody else has issued. */
const FOREIGN_NAME = /SMTP|MAIL|LDAP|OAUTH|OIDC|STRIPE|GITHUB|GOOGLE|LICENSE/i;
/** Matches the passwords that a file's author wrote as an example. */
export const EXAMPLE_VALUE: RegExp = /^(?:test|example|change_?me|[a-z_]*password|your[-_].*)$/;
/** Matches the passwords that may stand elsewhere with another meaning. */
const COMMON_WORD = /^(?:.{0,5}|\d+|password|secret|example|default|production|development)$/i;
/** The number of words before a password that can announce it. */
const WORDS_BEFORE_MAX = 20;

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
  readonly #userNames = new Set<string>();
  readonly #private = new Set<string>();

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

  /** Records a value of the shell or of an env file. These are rarely committed, so a weaker sign makes it a password. */
  addPrivate(name: string, value: string, at: string): void {
    if (this.#isPassword(name, value) || isPlain(value)) return;
    if (isMixedWord(name, value)) this.add(name, value, at);
    else this.#private.add(value);
  }

  /** Whether a text shows a value of `addPrivate`. */
  showsPrivate(text: string): boolean {
    return this.#private.values().some((value) => COMMON_WORD.test(value) ? text === value : text.includes(value));
  }

  /** The mark for a random value. */
  random(name: string, form: Form): string {
    return this.#intern(name, { name, isRandom: true, ...form }).mark;
  }

  /** Returns `value`, and does not take it for a password where it is an access key. */
  userName(value: string): string {
    this.#userNames.add(value);
    return value;
  }

  /** Hides the value of a variable, or the passwords within it. */
  hideValue(name: string, value: string, at: string): string {
    if (this.#isPassword(name, value)) return this.add(name, value, at).mark;
    const text = this.hideWithin(`${name.replace(/_(?:UR[LI]|DSN)$/, "")}_PASSWORD`, value, at);
    return !hasMark(text) && hasSecretShape(name, text) ? this.add(name, text, at).mark : text;
  }

  /** Hides the passwords in a URL, a connection string or a script. `name` names those that are new. */
  hideWithin(name: string, text: string, at: string): string {
    return PASSWORD_PLACES.reduce(
      (result, place) =>
        result.replace(place, (all, before: string, found: string, index: number) => {
          // A shell replaces `$NAME` itself.
          const isOfShell = /^\\?(?:\$[{(A-Z_\d]|`|$)/.test(found) || (found.startsWith("$") && /\s/.test(text));
          if (hasMark(found) || isOfShell || isPlain(found)) return all;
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
      const before = `${words.slice(Math.max(0, index - WORDS_BEFORE_MAX), index).join(" ")} `;
      const start = PASSWORD_PLACES.flatMap((place) => [...(before + word).matchAll(place)])
        .filter((match) => match.index < before.length)
        .map((match) => match.index + match[1]!.length - before.length).find((offset) => offset >= 0);
      return start === undefined || /\s/.test(word.slice(0, start))
        ? this.hideWithin(name, word, at)
        : word.slice(0, start) + this.hideValue(name, word.slice(start), at);
    });
  }

  /** Hides the passwords that were found elsewhere, unless they occur in `otherWords`. */
  hideKnown(text: string, otherWords = ""): string {
    return this.all.reduce(
      (result, { value, mark }) =>
        value === undefined || !result.includes(value) || COMMON_WORD.test(value) || otherWords.includes(value)
          ? result
          : result.replace(new RegExp(`(?<![A-Za-z\\d])${RegExp.escape(value)}(?![A-Za-z\\d])`, "g"), mark),
      text,
    );
  }

  /** The passwords whose marks are in a text. */
  within(text: string): Password[] {
    return [...new Set([...text.matchAll(MARK)].map(([, index]) => this.all[Number(index)]!))];
  }

  /** Replaces the marks in a text. */
  replace(text: string, by: (password: Password, offset: number) => string): string {
    return text.replace(MARK, (_, index, offset) => by(this.all[Number(index)]!, offset));
  }

  #isPassword(name: string, value: string | undefined): boolean {
    const isUserName = this.#userNames.has(value ?? "") && !/PASS(?:WORD)?$|SECRET/i.test(name);
    return isNamedPassword(name, value) && !hasMark(value ?? "") && !isUserName;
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
