import { orElse } from "../../base/mod.ts";
import { isHarmless } from "./harmless_values.ts";
import { OutsideValues, SHELL } from "./outside_values.ts";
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
/** Matches the names of a database's login, such as MAILER_DB_PASSWORD. */
const DATABASE_NAME = /DB|DATABASE|SQL|POSTGRES|REDIS/i;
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

/**
 * Replaces passwords with marks. Passwords with the same name and the same value get one mark. Those that only have the
 * same value get one through `link`.
 */
export class Passwords {
  /** The passwords, without those that are linked to another. */
  readonly all: Password[] = [];
  readonly outside: OutsideValues = new OutsideValues();
  /** The password that each mark stands for, by the mark's number. */
  readonly #byNumber: Password[] = [];
  readonly #numbers = new Map<string, number>();
  readonly #userNames = new Set<string>();
  readonly #inventedNames = new Set<string>();
  readonly #plainNames = new Set<string>();
  readonly #keptValues = new Set<string>();
  readonly #committedFiles = new Map<string, boolean>();

  /** `isCommitted` says whether git tracks a file. */
  constructor(private readonly isCommitted: (file: string) => boolean = () => false) {}

  /** The mark for a use of a variable, if that is a password. */
  ofUse({ name, value, isRequired, at }: Use): string | undefined {
    if (!this.#isPassword(name, value)) {
      if (value !== undefined) this.outside.addInsertion(name, value);
      return undefined;
    }
    // A login that somebody else issues has no real default, but often an example.
    const isExample = FOREIGN_NAME.test(name) && !DATABASE_NAME.test(name) && EXAMPLE_VALUE.test(value ?? "") &&
      this.outside.sourceOf(name, value ?? "")?.name !== name;
    const password = this.add(name, isExample ? undefined : value, at);
    password.isRequired ||= isRequired;
    return password.mark;
  }

  /** Records a password. One that `isForeign` is sent to a public host, and is never that of a service. */
  add(name: string, value: string | undefined, at: string, isForeign = false): Password {
    // Anybody can guess a name that the import has invented.
    if (value !== undefined && this.#inventedNames.has(value)) {
      return this.#intern(`invented ${value}`, { name, isRandom: true });
    }
    return this.#intern(value === undefined ? name : `${isForeign} ${name}=${value}`, { name, value, at });
  }

  /** Makes the mark of `copy` stand for `original`. */
  link(copy: Password, original: Password): void {
    for (const [number, password] of this.#byNumber.entries()) if (password === copy) this.#byNumber[number] = original;
    this.all.splice(this.all.indexOf(copy), 1);
  }

  /** Records a value of the shell or of a file. Unless git has that file, only a plainly harmless value stays plain. */
  addPrivate(name: string, value: string, at: string): void {
    if (isPlain(value)) return;
    const file = at.replace(/:\d+$/, "");
    if (!this.#committedFiles.has(file)) this.#committedFiles.set(file, at !== SHELL && this.isCommitted(file));
    const source = { name, at, isPrivate: !this.#committedFiles.get(file) };
    // A connection string keeps its host, and loses only its password.
    const inner = new Passwords();
    const rest = inner.#hideInVariable(name, value, at);
    for (const one of [value, ...inner.all.flatMap((password) => password.value ?? [])]) this.outside.add(one, source);
    if (source.isPrivate && (this.#isPassword(name, value) || !isHarmless(name, rest))) {
      this.outside.addSuspect(name, value);
    }
  }

  /** Whether a password also stands in a secret that may be a setting, which a generated value would break. */
  isKept({ value }: Password): boolean {
    return value !== undefined && this.#keptValues.has(value);
  }

  /** Whether a variable has a private value that is not plainly harmless. */
  isSuspect(name: string, value: string): boolean {
    return this.outside.isFromSuspect(name, value) && !isHarmless(name, value);
  }

  /** Records the names of hosts, images, users and databases. Such a word does not count as a repeated password. */
  addPlainNames(names: readonly string[]): void {
    for (const name of names) this.#plainNames.add(name);
  }

  /** Whether a text shows a password or a value of `addPrivate`. A common word counts only as a whole word. */
  showsPrivate(text: string): boolean {
    const shown = text.replace(MARK, " ");
    const known = this.all.flatMap(({ value }) => value || []).filter((value) => !this.#plainNames.has(value));
    return [...known, ...this.outside.privateValues].some((value) =>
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

  /** Like `userName`, for a name that stands in for a random one. Where it is a password, that is generated. */
  inventedName(value: string): string {
    this.#inventedNames.add(value);
    return this.userName(value);
  }

  /** Hides the value of a variable, or the passwords within it. */
  hideValue(name: string, value: string, at: string): string {
    if (this.#isPassword(name, value)) return this.add(name, value, at).mark;
    const text = this.#hideInVariable(name, value, at);
    if (!hasMark(text)) return hasSecretShape(name, text) ? this.add(name, text, at).mark : text;
    if (!this.outside.isFromSuspect(name, value) || isHarmless(name, text)) return text;
    // The text around the password is private too.
    for (const { value: inner } of this.within(text)) if (inner !== undefined) this.#keptValues.add(inner);
    return this.#keep(name, value, at);
  }

  /** Hides the passwords in a URL, a connection string or a script. `name` names those that are new. */
  hideWithin(name: string, text: string, at: string, kind: "variable" | "source" | "other" = "other"): string {
    const script = kind === "variable" ? "" : text;
    const isLiteral = (found: string): boolean => !hasMark(found) && !isReference(found, script) && !isPlain(found);
    // In a program, a value without quotes is an expression.
    const isText = (before: string): boolean => kind !== "source" || /["']$/.test(before);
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
    const known = [...this.all];
    const hidden = text.split(COMMENT).map((part, index) =>
      index % 2 === 0
        ? this.hideWithin(name, part, at, SOURCE_FILE.test(at) ? "source" : "other")
        : hasMark(part)
        ? part
        : ofComments.replace(ofComments.hideWithin(name, part, at), () => "...")
    ).join("");
    // The user writes the old value back into the file, so its placeholder names the secret with that value.
    return this.replace(hidden, (found) => (known.find(({ value }) => value && value === found.value) ?? found).mark);
  }

  /** Hides the passwords in the words of a command, in which an option may announce the next word. */
  hideInWords(name: string, words: readonly string[], at: string): string[] {
    return words.map((word, index) => {
      const before = `${words.slice(Math.max(0, index - WORDS_BEFORE_MAX), index).join(" ")} `;
      const start = PASSWORD_PLACES.flatMap((place) => [...(before + word).matchAll(place)])
        .filter((match) => match.index < before.length)
        .map((match) => match.index + match[1]!.length - before.length).find((offset) => offset >= 0);
      const option = /^--?(?!-|no-|skip-)([\w.-]+)$/.exec(words[index - 1] ?? "")?.[1] ?? "";
      if (this.#isInlinePassword(`--${option}`, word) && !word.startsWith("-") && !isReference(word, words.join(" "))) {
        return this.add(name, word, at).mark;
      }
      return start === undefined || /\s/.test(word.slice(0, start))
        ? this.#hideInScript(name, word, at, option)
        : word.slice(0, start) + this.hideValue(name, word.slice(start), at);
    });
  }

  /**
   * Hides the passwords that were found elsewhere and the suspects, unless they are plain names or occur in `otherWords`.
   * In the value of a `variable`, each becomes a secret of its own.
   */
  hideKnown(text: string, otherWords = "", variable?: { readonly name: string; readonly at: string }): string {
    const isInserted = (value: string): boolean => this.outside.insertedNames(value).length > 0;
    const values = [...new Set([...this.all.flatMap(({ value }) => value ?? []), ...this.outside.suspects])]
      .filter((value) => text.includes(value) && (!COMMON_WORD.test(value) || isInserted(value)))
      .filter((value) => !this.#plainNames.has(value) && (!otherWords.includes(value) || isInserted(value)));
    const markOf = (value: string): string => {
      const [inserted, ...others] = this.outside.insertedNames(value);
      if (variable === undefined) return this.#markOf(value);
      if (value === text) return this.#keep(variable.name, value, variable.at);
      return this.#keep(inserted && others.length === 0 ? inserted : `${variable.name}_PART`, value, variable.at);
    };
    // One password may be the start of another.
    return values.sort((a, b) => b.length - a.length).reduce((result, value) => {
      const place = value.length >= DISTINCT_LENGTH_MIN ? value : wholeWord(value);
      return result.replaceAll(place, () => markOf(value));
    }, text);
  }

  /** Hides a variable that is a suspect, or whose whole value equals a password that is too short for `hideKnown`. */
  hideSuspectWord(name: string, value: string, at: string): string {
    if (this.#plainNames.has(value) || hasMark(value)) return value;
    const isRepeated = isUnexplained(name, value) && /^\p{L}/u.test(value) && !SETTING_WORD.test(value) &&
      this.all.some((one) => one.value === value);
    return isRepeated || this.isSuspect(name, value) ? this.#keep(name, value, at) : value;
  }

  /** The passwords whose marks are in a text. */
  within(text: string): Password[] {
    return [...new Set([...text.matchAll(MARK)].map(([, index]) => this.#byNumber[Number(index)]!))];
  }

  /** Replaces the marks in a text. */
  replace(text: string, by: (password: Password, offset: number) => string): string {
    return text.replace(MARK, (_, index, offset) => by(this.#byNumber[Number(index)]!, offset));
  }

  #markOf(value: string): string {
    const known = this.all.find((one) => one.value === value);
    if (known !== undefined) return known.mark;
    const { name, at } = this.outside.sourceOf(this.outside.insertedNames(value)[0] ?? "", value)!;
    return this.#keep(name, value, at);
  }

  /** The mark for a value that may be a setting, and so is never generated. */
  #keep(name: string, value: string, at: string): string {
    this.#keptValues.add(value);
    return this.add(name, value, at).mark;
  }

  #hideInVariable(name: string, value: string, at: string): string {
    return this.hideWithin(`${name.replace(/_(?:UR[LI]|DSN)$/, "")}_PASSWORD`, value, at, "variable");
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
    if (!this.#numbers.has(identity)) {
      const password = { ...found, mark: `\0${this.#byNumber.length}\0` };
      this.#numbers.set(identity, this.#byNumber.length);
      this.#byNumber.push(password);
      this.all.push(password);
    }
    return this.#byNumber[this.#numbers.get(identity)!]!;
  }
}

/** Whether a variable is a password, or contains one. */
export function hasPassword(name: string, value: string): boolean {
  return hasMark(new Passwords().hideValue(name, value, name));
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
