/** ISO 8601 as ECMAScript's Date reads it, and nothing looser: `new Date("1")` is the year 2001. */
const ISO_DATE = /^(?:\d{4}|[+-]\d{6})(?:-\d\d(?:-\d\d)?)?(?:T\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:\d\d)?)?$/;

/** The numbers that JSON writes as text. */
export const NUMBER_WORDS: { readonly [word: string]: number } = {
  NaN: NaN,
  Infinity: Infinity,
  "-Infinity": -Infinity,
};

/** Whether text has the form of a date. */
export function isDate(text: string): boolean {
  return ISO_DATE.test(text);
}

/** Whether text is an integer in decimal digits. */
export function isDecimal(text: string): boolean {
  return /^-?\d+$/.test(text);
}

/** Whether text is a number that JSON does not have. */
export function isNumberWord(text: string): boolean {
  return Object.hasOwn(NUMBER_WORDS, text);
}
