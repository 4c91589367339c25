/** The signs of a password: the name of its variable, its shape, and the text before it. */

const SECRET_NAME =
  /(?:PASSPHRASE|(?<!BY|COM|PROXY_)PASS|.PWD|PW|SECRET|TOKEN|KEY|KEY_BASE|SALT|PEPPER|CRED(?:ENTIAL)?|(?:PASS|ACCESS_|INVITE_)CODE|MNEMONIC|PSK|REDIS\w*_AUTH|(?:^|_)PIN)S?(?:_HASH|_BASE64|_?\d)?$|PASSW(?:OR)?[DT]|(?:^|_)(?:PASS|PWD?|SECRET|TOKEN|API_?KEY)_/i;
/** Matches the names of public values, and of settings about passwords. */
const PLAIN_NAME =
  /^(?!.*(?:PASS|SECRET)).*(?:PUBLI(?:C|SHABLE)|(?:SITE|PUB)_?KEY|PREFIX)|_(?:FILE|PATH|DIR|D?ID|NAME|UR[LI]|TYPE|METHOD|POLICY|LENGTH|LIMIT|USERS|REALM|HEADER|ENDPOINT|ENCRYPTION|PROVIDER|SHA|VERSION|IMAGE|TAG)$/i;
/** Matches the names of settings that often mix letters and digits. */
const IDENTIFIER_NAME =
  /(?:HOST|USER|NAME|DB|DATABASE|BUCKET|REGION|MODEL|CHARSET|COLLATION|DRIVER|ENGINE|CLIENT|ALGORITHM|FORMAT|COLOR|VERSION|TAG)S?$/i;
const PLAIN_WORD = /^(?:|true|false|yes|no|on|off|null|none|user_provided|[01])$/i;
const PATH = /^(?:(?:file:\/\/)?(?:\/[a-z_.][a-z\d_.-]*){2,}|(?:\.\.?|~)\/[\w./-]+)$/;
const AMOUNT = /^\d{1,6}[a-z]{0,3}$/i;

/** Each matches the text before a password, and the password. */
export const PASSWORD_PLACES: readonly RegExp[] = [
  /(:\/\/[^\s:/@]*:)([^\s/"]+|(?!\d+[/,])[^\s"@]+)(?=@)/g,
  /(https?:\/\/)([\w-]+)(?=@)/g,
  /(^\w+:)(\S+)(?=@tcp\()/g,
  /(^neo4j\/)(.+)/g,
  ...[
    /(?:(?<!by)pass(?:word|wd|phrase)?|pwd|secret|token|(?:api|master|secret|account|encryption)[-_]?key)(?:=|": ?(?="))/i,
    /(?:\brequirepass|\bmasterauth|(?<!\S)--?(?!-|no-|skip-)[\w.-]{0,40}(?:pass|password|secret|token|(?:api|master|secret)-?key))[ =](?!-)/i,
    /\b(?:password|identified by) (?=')|\bBearer |\bAuthorization: Basic /i,
    /\b(?:mysql|mariadb)[\w-]* (?:.{0,200}? )?-p/,
    /\b(?:(?:redis|valkey|keydb)-cli\b.{0,200}? -a|mongo(?:sh|dump|restore)\b.{0,200}? -p|sqlcmd\b.{0,200}? -P) /,
    /\bcurl\b.{0,200}? (?:-u|--user) ["']?[^\s:]*:|\bmc (?:alias set|config host add)(?: \S+){3} /,
  ].map(({ source, flags }) => new RegExp(`((?:${source})["']?)((?<=")[^"]+|(?<=')[^']+|[^\\s;&"']+)`, `g${flags}`)),
];

/** Whether a value is a keyword or a path. */
export function isPlain(value: string): boolean {
  return PLAIN_WORD.test(value) || PATH.test(value);
}

/** Whether a variable's name says that it has a password, and its value does not contradict that. */
export function isNamedPassword(name: string, value: string | undefined): boolean {
  if (!SECRET_NAME.test(name) || PLAIN_NAME.test(name)) return false;
  if (value === undefined) return true;
  return !isPlain(value) && (!AMOUNT.test(value) || /(?:PASS|WORD|WD|PW|SECRET|KEY|TOKEN|PIN|CODE)$/i.test(name));
}

/** Whether a value is one word of letters with digits or symbols, and neither an amount, an address nor a list. */
export function isMixedWord(name: string, value: string): boolean {
  if (PLAIN_NAME.test(name) || IDENTIFIER_NAME.test(name) || AMOUNT.test(value)) return false;
  return /^[^\s,:\0]{6,}$/.test(value) && /[a-z][\d!#$%^&*]|[\d!#$%^&*][a-z]/i.test(value) &&
    !/^[-/.~]|\.(?:[a-z]+|\d+)$|^[a-z\d./-]+\//.test(value);
}

/** Whether a value is secret under any name: a login, a strong password, a key, a hash, or a webhook's URL. */
export function hasSecretShape(name: string, value: string): boolean {
  if (/PRIVATE KEY-|\$(?:2[aby]|apr1|argon2\w*)\$|^[sr]k[-_]\w/.test(value)) return true;
  if ((PLAIN_NAME.test(name) && !/UR[LI]$/i.test(name)) || /sha256:|^ssh-|BEGIN CERT/.test(value)) return false;
  return (/AUTH$|LOGIN$/i.test(name) && /^[\w.@-]+:[^/]/.test(value)) ||
    (isMixedWord(name, value) && /[a-z]/.test(value) && /[A-Z]/.test(value)) ||
    (value.match(/[a-z\d]{24,}/gi) ?? []).some((part) => /\d\D+\d/.test(part));
}
