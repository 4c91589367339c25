/** ISO 8601 as ECMAScript's Date reads it, and nothing looser: `new Date("1")` is the year 2001. */
const ISO_DATE = /^(?:\d{4}|[+-]\d{6})(?:-\d\d(?:-\d\d)?)?(?:T\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:\d\d)?)?$/;
/** A time as Python, SQL, git and `date` write it: a blank for the T, a comma, a short offset or "UTC". */
const LOOSE_TIME =
  /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?)(?: ?(?:(Z|UTC|GMT)|([+-]\d\d)(?::?(\d\d))?))?$/i;

/** The numbers that JSON cannot represent, keyed by the strings that Cell writes in their place. */
export const NUMBER_WORDS: { readonly [word: string]: number } = {
  NaN: NaN,
  Infinity: Infinity,
  "-Infinity": -Infinity,
};

/** Whether text has the form of a date. */
export function isDate(text: string): boolean {
  return isoDateOf(text) !== undefined;
}

/** A date's text in the form that ECMAScript's Date reads; undefined for text that is no date. */
export function isoDateOf(text: string): string | undefined {
  if (ISO_DATE.test(text)) return text;
  const [, day, time, utc, hours, minutes = "00"] = LOOSE_TIME.exec(text) ?? [];
  const offset = utc !== undefined ? "Z" : hours !== undefined ? `${hours}:${minutes}` : "";
  return time === undefined ? undefined : `${day}T${time.replace(",", ".")}${offset}`;
}

/** Restores the `+` of a time's offset, which the query of a URL has turned into a blank. */
export function withPlusOffset(text: string): string {
  return text.replace(/(?<=:\d\d(?:[.,]\d{1,9})? ?) (?=\d\d(?::?\d\d)?$)/, "+");
}

/** Whether text is an integer in decimal digits. */
export function isDecimal(text: string): boolean {
  return /^-?\d+$/.test(text);
}

/** Whether text is a number that JSON does not have. */
export function isNumberWord(text: string): boolean {
  return Object.hasOwn(NUMBER_WORDS, text);
}
