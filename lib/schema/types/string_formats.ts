/** A kind of text that `@format` names. */
export interface Format {
  /** Whether a text has this format. Takes at most linear time. */
  test(text: string): boolean;
  /** Examples of valid texts. */
  samples: readonly string[];
}

const HOST_LENGTH_MAX = 253;
const LABEL = "[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?";
const HOST = new RegExp(`^${LABEL}(?:\\.${LABEL})*$`, "i");
/** The definition of HTML for `<input type="email">`: what people call an address, without comments and quotes. */
const EMAIL = /^[a-z0-9.!#$%&'*+/=?^_`{|}~-]+@([a-z0-9.-]+)$/i;
const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;
const URI_SCHEME = /^[a-z][a-z0-9+.-]*:/i;
/** Matches characters that RFC 3986 forbids in a URI. A fragment may not have brackets either. */
const NOT_IN_URI = /[^\w.~:/?[\]@!$&'()*+,;=%-]|%(?![0-9a-f]{2})/i;
const DATE = /^(\d{4})-(\d\d)-(\d\d)$/;
/** RFC 3339: with seconds and an offset from UTC. */
const TIME = /^([01]\d|2[0-3]):([0-5]\d):([0-5]\d|60)(?:\.\d+)?(?:z|[+-](?:[01]\d|2[0-3]):[0-5]\d)$/i;
const DATE_LENGTH = "2026-01-31".length;
const OCTET = "(?:25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
const IPV4 = new RegExp(`^${OCTET}(?:\\.${OCTET}){3}$`);
const IPV6_GROUPS = 8;

/** The formats that have one clear meaning, as JSON Schema defines them. */
export const FORMATS: { readonly [name: string]: Format } = {
  email: {
    test: (text) => isHostname(EMAIL.exec(text)?.[1] ?? ""),
    samples: ["ada@example.org", "a.b+c@mail.example.com"],
  },
  uuid: { test: (text) => UUID.test(text), samples: ["01890a5d-ac96-774b-bcce-b302099a8057"] },
  uri: { test: isUri, samples: ["https://example.org/a?b=c#d", "urn:isbn:0451450523"] },
  date: { test: isDate, samples: ["2026-01-31", "2024-02-29"] },
  "date-time": {
    test: (text) =>
      isDate(text.slice(0, DATE_LENGTH)) && /^t$/i.test(text.charAt(DATE_LENGTH)) &&
      TIME.test(text.slice(DATE_LENGTH + 1)),
    samples: ["2026-01-31T12:30:00Z", "2024-02-29T23:59:59.5+02:00"],
  },
  time: { test: (text) => TIME.test(text), samples: ["12:30:00Z", "23:59:59.123-05:30"] },
  ipv4: { test: (text) => IPV4.test(text), samples: ["192.0.2.1"] },
  ipv6: { test: isIpv6, samples: ["2001:db8::1", "::ffff:192.0.2.1"] },
  hostname: { test: isHostname, samples: ["example.org", "localhost"] },
};

/** The format with this name; undefined if there is none. */
export function formatOf(name: string | undefined): Format | undefined {
  return name !== undefined && Object.hasOwn(FORMATS, name) ? FORMATS[name] : undefined;
}

function isHostname(text: string): boolean {
  return text.length <= HOST_LENGTH_MAX && HOST.test(text);
}

/** Checks a URI piece by piece, because a single pattern fails on texts of megabytes, such as data URLs. */
function isUri(text: string): boolean {
  const [address = "", fragment = "", ...others] = text.split("#", 3);
  return URI_SCHEME.test(address) && others.length === 0 && !NOT_IN_URI.test(address) && !NOT_IN_URI.test(fragment) &&
    !/[[\]]/.test(fragment);
}

/** Whether the text is a date that exists in the calendar. */
function isDate(text: string): boolean {
  const [, year, month, day] = (DATE.exec(text) ?? []).map(Number);
  if (year === undefined || month === undefined || day === undefined) return false;
  const isLeapYear = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0);
  const days = [31, isLeapYear ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31][month - 1];
  return days !== undefined && day >= 1 && day <= days;
}

/** RFC 4291, without a zone: eight groups, one run of zeros as "::", the last two perhaps as an IPv4 address. */
function isIpv6(text: string): boolean {
  const halves = text.split("::");
  if (halves.length > 2) return false;
  const groups = halves.flatMap((half) => half === "" ? [] : half.split(":"));
  const last = groups.at(-1) ?? "";
  const hasIpv4 = IPV4.test(last) && text.endsWith(last);
  const plain = hasIpv4 ? groups.slice(0, -1) : groups;
  const count = plain.length + (hasIpv4 ? 2 : 0);
  return plain.every((group) => /^[0-9a-f]{1,4}$/i.test(group)) &&
    (halves.length === 2 ? count < IPV6_GROUPS : count === IPV6_GROUPS);
}
