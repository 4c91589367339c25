/** A scheme, or a parameter with its quoted or plain value. */
const WORD = /([\w-]+)(?:\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,]*)))?/g;

/** The parameters of each scheme in a `WWW-Authenticate` header (RFC 9110, 11.6.1). All names are in lower case. */
export function parseChallenges(header: string): Map<string, Map<string, string>> {
  const challenges = new Map<string, Map<string, string>>();
  let parameters = new Map<string, string>();
  for (const [, name = "", inQuotes, plain] of header.matchAll(WORD)) {
    const value = inQuotes?.replace(/\\(.)/g, "$1") ?? plain;
    if (value === undefined) challenges.set(name.toLowerCase(), parameters = new Map());
    else parameters.set(name.toLowerCase(), value);
  }
  return challenges;
}
