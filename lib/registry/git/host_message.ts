import { CONTROLS, escapeControl, KIB, shortened, withoutColors } from "../../base/mod.ts";
import { COMPLAINT_LENGTH_MAX } from "./git_limits.ts";

/** The maximum number of bytes read from the body of an error response. */
const BODY_BYTES_MAX = 16 * KIB;
const HIDDEN = "(hidden)";
const CONTROL = new RegExp(`[${CONTROLS}]`, "gu");

/** A git host's message as one short line, without control characters, `secrets` and the passwords of URLs. */
export function hostMessage(text: string, secrets: readonly string[] = []): string {
  const plain = withoutSecrets(withoutColors(text), secrets).replace(/\/\/[^/\s:@]*:[^/\s]*@/g, `//${HIDDEN}@`);
  return shortened(plain.replace(/\s+/g, " ").trim().replace(CONTROL, escapeControl), COMPLAINT_LENGTH_MAX);
}

/** The text with a placeholder for each of the secrets. */
export function withoutSecrets(text: string, secrets: readonly string[]): string {
  return secrets.reduce((rest, secret) => secret === "" ? rest : rest.replaceAll(secret, HIDDEN), text);
}

/** Reads the start of an error response's body. Like git, it accepts only plain text, and returns "" for a web page. */
export async function refusalText(type: string | undefined, body: AsyncIterable<Uint8Array>): Promise<string> {
  if (type !== undefined && !/^text\/plain\b/i.test(type)) return "";
  const decoder = new TextDecoder(/charset="?(?:iso-8859-1|latin1)\b/i.test(type ?? "") ? "latin1" : "utf-8");
  let bytes = Buffer.alloc(0);
  for await (const chunk of body) {
    bytes = Buffer.concat([bytes, chunk.subarray(0, BODY_BYTES_MAX - bytes.length)]);
    if (bytes.length === BODY_BYTES_MAX) break;
  }
  return decoder.decode(bytes);
}
