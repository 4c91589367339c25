/**
 * Some receivers refuse a request with status 200, and say so only in the body. Only plain refusals count here, because
 * a message that is taken for refused is posted again.
 */
import { answerWithin, KIB, orElse, SECOND } from "../../base/mod.ts";

/** A refusal is short and comes with the headers, so no more of a body is read or waited for. */
const BODY_BYTES_MAX = 16 * KIB;
const BODY_MS_MAX = 2 * SECOND;

/** The beginnings of refusals in plain text. healthchecks.io wraps its own as in "OK (not found)". */
const REFUSING_TEXTS = [
  /^(?:ok \()?(?:(?:\w+[ _])?not[ _]found|no such|unknown|rate[ _]limit|too many requests)/i,
  /^(?:error|failed|invalid|unauthorized|forbidden|access denied)(?:$|[ :._])/i,
  /^webhook message delivery failed/i,
];

/** What the user is told, by the first pattern that a refusal matches. */
const EXPLANATIONS = [
  [/not[ _]found|no such|unknown (?!error)/i, 'the receiver answers "not found": check the URL'],
  [/rate[ _]?limit|too many/i, 'the receiver answers "rate limited", and has ignored the request'],
] as const;

/** Consumes a body, and explains the refusal in it, if any. It never quotes the body, which may repeat the secret URL. */
export async function refusalIn(body: ReadableStream<Uint8Array>): Promise<string | undefined> {
  const text = (await beginningOf(body)).trim();
  if (!isRefusal(text)) return undefined;
  return EXPLANATIONS.find(([pattern]) => pattern.test(text))?.[1] ??
    "the receiver answers with an error: check the URL";
}

function isRefusal(text: string): boolean {
  if (!text.startsWith("{")) return REFUSING_TEXTS.some((pattern) => pattern.test(text));
  const { ok, success, status, code, errcode, error, errors } = orElse<Record<string, unknown>>(
    () => JSON.parse(text),
    {},
  );
  const verdict = ok ?? success;
  if (typeof verdict === "boolean") return !verdict;
  if (typeof errcode === "number") return errcode !== 0;
  return isFailureCode(status) || isFailureCode(code) || namesError(error) || namesError(errors);
}

/** Receivers report success as 0, 1 or 200, so only the numbers from 400 on are failures. */
function isFailureCode(code: unknown): boolean {
  return typeof code === "string" ? /^(?:error|fail)/i.test(code) : typeof code === "number" && code >= 400;
}

function namesError(error: unknown): boolean {
  if (typeof error === "string") return !/^(?:|0|ok|none|false|success)$/i.test(error);
  return typeof error === "object" && error !== null ? Object.values(error).some(Boolean) : error === true;
}

/** Returns what arrives of a body within the bounds. A body that breaks off is no refusal by itself. */
async function beginningOf(body: ReadableStream<Uint8Array>): Promise<string> {
  const reader = body.getReader();
  let bytes = Buffer.alloc(0);
  const read = async (): Promise<void> => {
    while (bytes.length < BODY_BYTES_MAX) {
      const { done, value } = await reader.read();
      if (done) return;
      bytes = Buffer.concat([bytes, value.subarray(0, BODY_BYTES_MAX - bytes.length)]);
    }
  };
  await answerWithin(read().catch(() => {}), BODY_MS_MAX);
  await reader.cancel().catch(() => {});
  return bytes.toString();
}
