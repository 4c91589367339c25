import { CellError } from "../../base/mod.ts";
import type { Definitions, Type } from "../types/mod.ts";
import { nilMeaning } from "../unions/mod.ts";
import { isDecimal, isNumberWord, isoDateOf, NUMBER_WORDS } from "./scalar_formats.ts";

/**
 * The maximum number of digits parsed as a bigint. It is far more than 64 bits need, but converting a million digits
 * would take seconds.
 */
const DIGITS_MAX = 100;
/** Text beyond this is cut in messages. */
const SHOWN_CHARACTERS_MAX = 60;

/**
 * Whether a JSON null means that an optional element or argument is absent. JSON has no other way to skip a position.
 */
export function isAbsent(json: unknown, type: Type, definitions: Definitions): boolean {
  return json === null && nilMeaning(type, definitions) !== "null";
}

/** Converts JSON to a number. Refuses an integer that would arrive as another one, and a number beyond all doubles. */
export function readNumber(json: unknown, path: string): unknown {
  if (typeof json === "string") return isNumberWord(json) ? NUMBER_WORDS[json] : json;
  if (typeof json !== "number" && typeof json !== "bigint") return json;
  const number = Number(json);
  if (!Number.isFinite(number)) throw mismatch(path, "a number below 1.8e308", json);
  // JavaScript writes a large number with its shortest digits and then zeros, and other languages write all digits.
  if (typeof json === "number" || BigInt(number) === json || String(number) === String(json)) return number;
  throw new CellError("INVALID_ARGUMENT", `${path}: a number would round ${json} to ${number}. A bigint holds it.`);
}

/** Converts digits to a bigint. Like the other readers, it leaves values of other types for the codec to refuse. */
export function readBigint(json: unknown, path: string): unknown {
  if (typeof json === "number" && Number.isSafeInteger(json)) return BigInt(json);
  if (typeof json !== "string") return json;
  if (!isDecimal(json)) throw mismatch(path, "an integer in decimal digits", json);
  if (json.length > DIGITS_MAX) throw mismatch(path, "an integer of at most 64 bits", json);
  return BigInt(json);
}

/** A date from its text or its milliseconds. */
export function readDate(json: unknown, path: string): unknown {
  if (typeof json !== "string" && typeof json !== "number") return json;
  const iso = typeof json === "string" ? isoDateOf(json) : json;
  const date = new Date(iso === undefined || (typeof iso === "string" && !isInCalendar(iso)) ? NaN : iso);
  if (Number.isNaN(date.getTime())) {
    throw mismatch(path, 'a date such as "2026-01-31T12:00:00Z" or epoch milliseconds', json);
  }
  // The zone of whichever machine reads the text would decide which moment it means.
  if (typeof iso === "string" && /T[\d:.]+$/.test(iso)) {
    throw mismatch(path, "a time with Z or an offset such as +01:00", json);
  }
  return date;
}

/** Whether the month has the day: `new Date("2026-02-31")` would be the 3rd of March. */
function isInCalendar(text: string): boolean {
  const [, year, month, day] = /^([+-]?\d+)-(\d\d)-(\d\d)/.exec(text) ?? [];
  if (day === undefined) return true;
  // Use an equivalent year, since the calendar repeats every 400 years and the months at the ends of Date's range are
  // incomplete.
  const lastOfMonth = new Date(Date.UTC(2000 + Number(year) % 400, Number(month), 0));
  return Number(day) <= lastOfMonth.getUTCDate();
}

/** Bytes from base64. */
export function readBytes(json: unknown, path: string): unknown {
  if (typeof json !== "string") return json;
  try {
    return Uint8Array.fromBase64(json.replaceAll("-", "+").replaceAll("_", "/"));
  } catch {
    throw mismatch(path, "bytes in base64", json);
  }
}

/** An INVALID_ARGUMENT in the words of the codecs: `args[0].at: expected a date ..., found string "soon"`. */
function mismatch(path: string, expected: string, json: unknown): CellError {
  return new CellError("INVALID_ARGUMENT", `${path}: expected ${expected}, found ${describe(json)}`);
}

function describe(json: unknown): string {
  if (json === undefined) return "nothing";
  if (json === null) return "null";
  if (Array.isArray(json)) return `an array of ${json.length}`;
  if (typeof json === "object") return "an object";
  const text = typeof json === "string" ? JSON.stringify(json) : String(json);
  return `${typeof json} ${text.length > SHOWN_CHARACTERS_MAX ? `${text.slice(0, SHOWN_CHARACTERS_MAX)}..."` : text}`;
}
