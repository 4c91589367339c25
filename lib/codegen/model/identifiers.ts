import { jsonText } from "../../base/mod.ts";

/**
 * The words that replace punctuation in identifiers. Without them, adding the literal `"-name"` would take the
 * identifier of `"name"`.
 */
const SIGNS: Readonly<Record<string, string>> = {
  "!": "not",
  "#": "hash",
  "$": "dollar",
  "%": "percent",
  "&": "and",
  "*": "star",
  "+": "plus",
  ",": "comma",
  "-": "minus",
  ".": "dot",
  "/": "slash",
  ":": "colon",
  "<": "less",
  "=": "equal",
  ">": "greater",
  "?": "question",
  "@": "at",
  "^": "caret",
  "_": "underscore",
  "|": "or",
  "~": "tilde",
};

/**
 * Matches everything but the letters and digits that all six languages allow in identifiers. Python and Rust reject the
 * letter U+2E2F.
 */
const OTHER_CHARACTERS = /[^\p{L}\p{Nd}]+|\u2e2f/u;

/** Matches punctuation that only joins two words, as in `content-type`, or ends a phrase, as in `Yes, please!`. */
const PUNCTUATION = /(?<=[\p{L}\p{Nd}])(?:[-_.,:/]+(?=[\p{L}\p{Nd}])|[.,:!?](?= |$))/gu;

/** Matches the word boundaries in camel case: `userId`, `HTTPServer`, `utf8Text`. */
const HUMPS = /(?<=[\p{Ll}\p{Nd}])(?=\p{Lu})|(?<=\p{Lu})(?=\p{Lu}\p{Ll})/u;

/**
 * Splits any text into at least one word. The first word does not begin with a digit. The result does not depend on
 * other names, so a name keeps its identifier when the schema grows.
 */
function wordsOf(name: string): string[] {
  // Python and Rust treat names as equal if they differ only in Unicode normalization.
  const normal = name.normalize("NFKC").replace(/\p{M}/gu, "");
  const spelled = normal.replace(PUNCTUATION, " ").replace(
    /[!-~]/g,
    (sign) => sign in SIGNS ? ` ${SIGNS[sign]} ` : sign,
  );
  const words = spelled.split(OTHER_CHARACTERS).flatMap((run) => run.split(HUMPS)).filter((word) => word !== "");
  if (words.length === 0) words.push(...Array.from(name, (sign) => `u${sign.codePointAt(0)!.toString(16)}`));
  if (words.length === 0) return ["empty"];
  return words.with(0, words[0]!.replace(/^\p{Nd}/u, "n$&"));
}

/**
 * Joins a name's words after applying `change` to each. A case change may add a combining mark, as with `İ`. Adjacent
 * numbers stay separate, so `v1.1` does not become `v11`.
 */
function cased(name: string, separator: string, change: (word: string, index: number) => string): string {
  return wordsOf(name).map(change).join(" ").replace(/(?<=\p{Nd}) (?=\p{Nd})/gu, "_").replaceAll(" ", separator)
    .normalize("NFKC").replace(/\p{M}/gu, "");
}

function capitalized(word: string): string {
  return word.toLowerCase().replace(/^./u, (first) => first.toUpperCase());
}

/**
 * Converts `my-service` to `MyService`. Letters without case are unchanged, so the result need not begin with a
 * capital.
 */
export function pascalCase(name: string): string {
  return cased(name, "", capitalized);
}

/** Converts `my-service` to `myService`. */
export function camelCase(name: string): string {
  return cased(name, "", (word, index) => index === 0 ? word.toLowerCase() : capitalized(word));
}

/** Converts `myService` to `my_service`. */
export function snakeCase(name: string): string {
  return cased(name, "_", (word) => word.toLowerCase());
}

/** Converts `myService` to `MY_SERVICE`. */
export function upperSnakeCase(name: string): string {
  return cased(name, "_", (word) => word.toUpperCase());
}

/**
 * Prefixes an identifier with its root type: in `Order`, both `Item` and `OrderItem` become `Order_Item`. This is for
 * languages whose files share one scope. The underscore avoids a clash with the file of a type `OrderItem`.
 */
export function nameWithin(root: string, identifier: string): string {
  if (identifier === root) return root;
  const rest = identifier.startsWith(root) ? identifier.slice(root.length) : "";
  return `${root}_${/^\p{Lu}/u.test(rest) ? rest : identifier}`;
}

/**
 * Allocates unique identifiers within one scope, such as the types of a file, the fields of a struct, or the methods of
 * a client.
 */
export class Scope {
  /** The original name of each allocated identifier. */
  readonly #owners = new Map<string, string>();

  /** `reserved` are the language's keywords and the names that the runtime or the client uses in this scope. */
  constructor(
    private readonly reserved: ReadonlySet<string>,
    private readonly warn: (message: string, numbered: string) => void,
  ) {}

  /**
   * Allocates a unique identifier: `wanted`, with the suffix `_` if it is reserved, or with `_2`, `_3` and a warning if
   * it is taken. `original` is the name in the schema.
   */
  claim(wanted: string, original: string = wanted): string {
    let first = wanted;
    while (this.reserved.has(first)) first += "_";
    let identifier = first;
    for (let number = 2; this.#owners.has(identifier) || this.reserved.has(identifier); number++) {
      identifier = `${wanted}_${number}`;
    }
    if (identifier !== first) {
      this.warn(
        `${jsonText(original)} is called ${identifier}, since ${first} is ${jsonText(this.#owners.get(first)!)}`,
        identifier,
      );
    }
    this.#owners.set(identifier, original);
    return identifier;
  }
}
