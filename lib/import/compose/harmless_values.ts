/** Decides which values of an uncommitted env file or of the shell may stand in a `cell.toml`. */
import { hasSecretShape, hasSettingName, isPlain, SETTING_SHAPE, SETTING_WORD } from "./password_signs.ts";

/** Matches the values that are too short for a password, such as a port or the code of a language. */
const SHORT_VALUE = /^(?:-?\d{1,5}|\w{1,2})$/;
const URL_PARTS = /^(?<scheme>[\w+:]+):\/\/(?<login>[^/@]*@)?(?<host>[^/?#]*)(?<rest>.*)$/s;
/** Matches the paths of a public site in which no token is hidden. */
const USUAL_PATH = /^(?:\/(?:api|v\d+|app|auth|oauth2?|callback|login|graphql|ws|static|media))*\/?$/;
/** The parts of a text that nobody has chosen at random. */
const WORDS: readonly RegExp[] = [
  // As in `shop`, `GET`, `myShop` and `SMTPAdapter`.
  /^(?:\p{Lu}{0,20}|\p{Lu}?[\p{Ll}\p{Lo}]{0,20})(?:\p{Lu}\p{Ll}{2,20})*$/u,
  /^\d{1,12}$/,
  // As in `utf8mb4` and `Xmx512m`.
  /^\p{L}{0,8}\d{1,4}[a-z]{0,2}\d?$/u,
];

/** Whether the shape of a value, or its name together with its words, shows that it is no secret. */
export function isHarmless(name: string, value: string): boolean {
  if (hasSecretShape(name, value)) return false;
  if (value.includes("://")) return value.split(/[, ]+(?=\w+:\/\/)/).every(isHarmlessUrl);
  if (isPlain(value) || value.split(/[,; ] */).every(hasHarmlessShape) || hasHarmlessShape(value)) return true;
  // A connection string has lost its password by now, and a path has several folders.
  if (/[=:]\0|^\/[a-z]+\//.test(value)) return hasOnlyWords(value);
  // `ann:tiger` is a login, also under a name such as USERS.
  return hasSettingName(name) && hasOnlyWords(value) && !/^[\w.@-]+:\p{L}/u.test(value);
}

function hasHarmlessShape(value: string): boolean {
  return SHORT_VALUE.test(value.trim()) || SETTING_WORD.test(value) || SETTING_SHAPE.test(value) ||
    /^\0\d+\0$/.test(value);
}

/** The path of a webhook or of a topic works as a password, so the path of a public site has to be a usual one. */
function isHarmlessUrl(url: string): boolean {
  const { scheme, login = "", host = "", rest = "" } = URL_PARTS.exec(url)?.groups ?? {};
  if (scheme === undefined || !hasOnlyWords(`${login} ${host} ${rest}`)) return false;
  return !/^(?:http|ws)s?$/.test(scheme) || !host.includes(".") || USUAL_PATH.test(rest);
}

function hasOnlyWords(text: string): boolean {
  return text.split(/[^\p{L}\d]+/u).every((word) => WORDS.some((form) => form.test(word)));
}
