import { orElse } from "../../base/mod.ts";
import {
  hasSecretShape,
  isNamedPassword,
  isPlain,
  isReference,
  isSetting,
  isUnexplained,
  NAMED_PLACES,
  PASSWORD_PLACES,
  SETTING_WORD,
} from "./password_signs.ts";
import type { Use } from "./variables.ts";

/** Matches the mark that stands for a password in a text. No Compose file can contain its zero bytes. */
const MARK = /\0(\d+)\0/g;
/** Matches the names of logins that somebody else has issued. */
const FOREIGN_NAME = /SMTP|MAIL|LDAP|OAUTH|OIDC|STRIPE|GITHUB|GOOGLE|LICENSE/i;
/** Matches the passwords that a file's author wrote as an example. */
export const EXAMPLE_VALUE: RegExp = /^(?:test|example|change_?me|[a-z_]*password|your[-_].*)$/;
/** Matches the passwords that may stand elsewhere with another meaning. */
const COMMON_WORD = new RegExp(`^(?:.{0,5}|\\d+000|secret|example)$|${SETTING_WORD.source}`, "is");
/** A password of this length is also found within a longer word. */
const DISTINCT_LENGTH_MIN = 10;
/** Matches a word of a command that may be a key without a name. */
const BARE_WORD = /(?<![^\s"'=>])\w[\w!#%^*+@-]{7,}={0,2}(?![^\s"'<,;])/g;
/** Matches the names of the keys of tables and caches. */
const LOOKUP_KEY =
  /^keys?$|(?:sort|sorting|primary|foreign|partition|sharding|cache|routing|group|hot|new)[-_]?keys?$/i;
const SOURCE_FILE = /\.(?:[cm]?[jt]s|py|rb|php|lua|exs)$/;
const COMMENT = /(<!--[^]*?-->|(?<!\S)#[ a-z].*)/;
/** The number of words before a password that can announce it. */
const WORDS_BEFORE_MAX = 20;
const NAME_LENGTH_MAX = 40;

/** The demands on a random value. */
export interface Form {
  /** Describes the value, if only the user can provide it. */
  wanted?: string;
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
  readonly #plainNames = new Set<string>();
  readonly #private = new Set<string>();
  /** The private values that become passwords if a service has them. */
  readonly #suspects = new Map<string, { readonly name: string; readonly at: string }>();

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

  /** Records a value of the shell or of an env file. These are rarely committed, so only a clear setting stays plain. */
  addPrivate(name: string, value: string, at: string): void {
    if (isPlain(value) || hasMark(value)) return;
    // A connection string keeps its host, and loses only its password.
    const isSuspect = this.#isPassword(name, value) ||
      (!isSetting(name, value) && new Passwords().hideWithin(name, value, at) === value);
    if (isSuspect) this.#suspects.set(value, { name, at });
    this.#private.add(value);
  }

  /** Records the names of hosts, images, users and databases. Such a word does not count as a repeated password. */
  addPlainNames(names: readonly string[]): void {
    for (const name of names) this.#plainNames.add(name);
  }

  /** Whether a text shows a password or a value of `addPrivate`. A common word counts only as a whole word. */
  showsPrivate(text: string): boolean {
    const shown = text.replace(MARK, " ");
    const known = this.all.flatMap(({ value }) => value || []).filter((value) => !this.#plainNames.has(value));
    return [...known, ...this.#private].some((value) =>
      shown.includes(value) && (!COMMON_WORD.test(value) || wholeWord(value).test(shown))
    );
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
  hideWithin(name: string, text: string, at: string, isCode = false): string {
    const isLiteral = (found: string): boolean => !hasMark(found) && !isReference(found, text) && !isPlain(found);
    // In a program, a value without quotes is an expression.
    const isText = (before: string): boolean => !isCode || /["']$/.test(before);
    const hideNamed = (result: string, place: RegExp): string =>
      result.replace(
        place,
        (all, before: string, key: string, found: string) =>
          isText(before) && isLiteral(found) && this.#isInlinePassword(key, found)
            ? before + this.add(name, found, at).mark
            : all,
      );
    return PASSWORD_PLACES.reduce(
      (result, place) =>
        result.replace(place, (all, before: string, found: string, index: number) => {
          if (!isLiteral(found)) return all;
          const value = before.startsWith("://") ? orElse(() => decodeURIComponent(found), found) : found;
          const isForeign = /^@[\w-]+\.[a-z]/.test(result.slice(index + all.length));
          return before + this.add(name, value, at, isForeign).mark;
        }),
      NAMED_PLACES.reduce(hideNamed, text),
    );
  }

  /** Hides the passwords in a file. No program needs one in a comment, so that becomes no secret. */
  hideInFile(name: string, text: string, at: string): string {
    const ofComments = new Passwords();
    return text.split(COMMENT).map((part, index) =>
      index % 2 === 0
        ? this.hideWithin(name, part, at, SOURCE_FILE.test(at))
        : hasMark(part)
        ? part
        : ofComments.replace(ofComments.hideWithin(name, part, at), () => "...")
    ).join("");
  }

  /** Hides the passwords in the words of a command, in which an option may announce the next word. */
  hideInWords(name: string, words: readonly string[], at: string): string[] {
    return words.map((word, index) => {
      const before = `${words.slice(Math.max(0, index - WORDS_BEFORE_MAX), index).join(" ")} `;
      const start = PASSWORD_PLACES.flatMap((place) => [...(before + word).matchAll(place)])
        .filter((match) => match.index < before.length)
        .map((match) => match.index + match[1]!.length - before.length).find((offset) => offset >= 0);
      const option = /^--?(?!-|no-|skip-)([\w.-]+)$/.exec(words[index - 1] ?? "")?.[1] ?? "";
      if (this.#isInlinePassword(`--${option}`, word) && !word.startsWith("-") && !isReference(word, word)) {
        return this.add(name, word, at).mark;
      }
      return start === undefined || /\s/.test(word.slice(0, start))
        ? this.#hideInScript(name, word, at, option)
        : word.slice(0, start) + this.hideValue(name, word.slice(start), at);
    });
  }

  /** Hides the passwords that were found elsewhere, unless they are plain names or occur in `otherWords`. */
  hideKnown(text: string, otherWords = ""): string {
    const values = [...this.all.flatMap(({ value }) => value ?? []), ...this.#suspects.keys()]
      .filter((value) => text.includes(value) && !COMMON_WORD.test(value))
      .filter((value) => !this.#plainNames.has(value) && !otherWords.includes(value));
    // One password may be the start of another.
    return values.sort((a, b) => b.length - a.length).reduce((result, value) => {
      const place = value.length >= DISTINCT_LENGTH_MIN ? value : wholeWord(value);
      return result.replaceAll(place, () => this.#markOf(value));
    }, text);
  }

  /**
   * Hides a variable whose whole value equals a password or a suspect, even one that is too short for `hideKnown`.
   *
   * The variable keeps its old value, because it may be a setting that a generated value would break. The password keeps
   * its old value too, because a client may log in with the variable.
   */
  hideSuspectWord(name: string, value: string, at: string): string {
    if (!isUnexplained(name, value) || this.#plainNames.has(value)) return value;
    const equal = this.all.filter((one) => one.value === value);
    const isSuspect = this.#suspects.has(value) || equal.length > 0;
    if (!isSuspect || !/^\p{L}/u.test(value) || SETTING_WORD.test(value)) return value;
    for (const password of equal) password.wanted ??= "its old value";
    return this.#intern(`word ${name}=${value}`, { name, at, wanted: "its old value" }).mark;
  }

  /** The passwords whose marks are in a text. */
  within(text: string): Password[] {
    return [...new Set([...text.matchAll(MARK)].map(([, index]) => this.all[Number(index)]!))];
  }

  /** Replaces the marks in a text. */
  replace(text: string, by: (password: Password, offset: number) => string): string {
    return text.replace(MARK, (_, index, offset) => by(this.all[Number(index)]!, offset));
  }

  #markOf(value: string): string {
    const known = this.all.find((one) => one.value === value);
    if (known !== undefined) return known.mark;
    const { name, at } = this.#suspects.get(value)!;
    return this.add(name, value, at).mark;
  }

  /** Like `hideWithin`, and also hides each word with the shape of a key. `option` is the name before the text. */
  #hideInScript(name: string, text: string, at: string, option = ""): string {
    return this.hideWithin(name, text, at).replace(BARE_WORD, (word, index: number, all: string) => {
      const key = /([\w.-]+)\W*$/.exec(all.slice(Math.max(0, index - NAME_LENGTH_MAX), index))?.[1] ?? option;
      const label = `_${variableName(key)}`;
      // A name such as `DateTime64` has only one group of digits.
      const isKey = /\d[a-z]+\d|\d[!#%^*]|[!#%^*]\d/i.test(word) && !isSetting(label, word) &&
        hasSecretShape(label, word);
      return isKey ? this.add(name, word, at).mark : word;
    });
  }

  #isInlinePassword(key: string, value: string): boolean {
    // As a variable, PWD is the working folder.
    return /^pwd$/i.test(key) || (!LOOKUP_KEY.test(key) && this.#isPassword(variableName(key), value));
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

/** Matches a value between other words, or directly after an option such as `-p`. */
function wholeWord(value: string): RegExp {
  return new RegExp(`(?<=^|[^A-Za-z\\d]|(?<!\\S)-\\w)${RegExp.escape(value)}(?![A-Za-z\\d])`, "g");
}

/** Writes an option or a key, such as `--db.passwordFile`, as the name of a variable. */
function variableName(key: string): string {
  return key.replace(/^-+/, "").replace(/[.-]|(?<=[a-z])(?=[A-Z])/g, "_");
}
