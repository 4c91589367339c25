/** The secrets that this process keeps out of its logs and messages. A worker knows its own, and the agent all that it opens. */
import { orElse, templateSlices } from "../../base/mod.ts";

/** The text that stands in place of a secret. */
export const HIDDEN = "***";
/** A shorter value, such as "1" or "on", is part of too many other words and numbers. */
const VALUE_LENGTH_MIN = 4;
/** The same for one line of a longer value, such as the "}," of a JSON file. */
const LINE_LENGTH_MIN = 8;
/** The oldest forms are forgotten beyond this number, because an agent opens new secrets for as long as it runs. */
export const FORMS_MAX = 4096;
/** Match the password in a URL, which may have an unescaped slash, and in a connection string or query. */
const PASSWORDS = [/:\/\/[^\s:/@]*:(\S+)@/g, /(?:password|pwd|secret|token|key)=([^\s&;]+)/gi];
/** Matches the string literal of a credential in a JSON document, such as the key of a service account. */
const JSON_CREDENTIAL = /(?:pass|password|passphrase|pwd|secret|token|key|auth)"\s*:\s*("(?:[^"\\]|\\.)*")/gi;

type Variables = Readonly<Record<string, string | undefined>>;

const known = new Set<string>();
let longestFirst: readonly string[] = [];

/** Hides the values of these variables from now on, also the parts of them that the templates among `variables` take. */
export function hideSecrets(variables: Variables, names: readonly string[]): void {
  const values = names.flatMap((name) => {
    const value = variables[name];
    return value === undefined ? [] : [value, ...templateSlices(variables, name).map((end) => value.slice(0, end))];
  });
  for (const form of values.flatMap(partsOf).flatMap(formsOf)) {
    known.delete(form);
    known.add(form);
    if (known.size > FORMS_MAX) known.delete(known.values().next().value!);
  }
  longestFirst = [...known].sort((one, other) => other.length - one.length);
}

/** The texts to hide, longest first. None has a line end. */
export function hiddenTexts(): readonly string[] {
  return longestFirst;
}

/** Returns the text without the hidden secrets. Call it before a text is cut, since half a secret is not recognized. */
export function withoutSecrets(text: string): string {
  for (const form of longestFirst) {
    if (text.includes(form)) text = text.replaceAll(form, HIDDEN);
  }
  return text;
}

/** A program that has parsed a secret may print its password or key alone. */
function partsOf(value: string): string[] {
  const passwords = PASSWORDS.flatMap((pattern) => [...value.matchAll(pattern)].map((match) => match[1]!));
  const decoded = passwords.map((password) => orElse(() => decodeURIComponent(password), password));
  const credentials = [...value.matchAll(JSON_CREDENTIAL)]
    .map(([, literal]) => orElse((): string => JSON.parse(literal!), literal!).trim());
  return [value.trim(), ...passwords, ...decoded, ...credentials].filter(({ length }) => length >= VALUE_LENGTH_MIN);
}

/** The spellings of a value in a log: line by line, in a JSON string, and as each usual encoder of URLs writes it. */
function formsOf(value: string): string[] {
  const inJson = JSON.stringify(value).slice(1, -1);
  if (value.includes("\n")) {
    return [inJson, ...value.split("\n").map((line) => line.trim()).filter(({ length }) => length >= LINE_LENGTH_MIN)];
  }
  const component = encodeURIComponent(value.toWellFormed());
  const strict = component.replace(/[!'()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`);
  const encoded = [
    component,
    component.replaceAll("'", "%27"),
    strict,
    strict.replaceAll("%2F", "/"),
    strict.replaceAll("%20", "+"),
    encodeURI(value.toWellFormed()),
    new URLSearchParams({ "": value }).toString().slice(1),
    Object.assign(new URL("http://host"), { password: value }).password,
  ];
  return [value, inJson, ...encoded, ...encoded.map((form) => form.replace(/%\w\w/g, (code) => code.toLowerCase()))];
}
