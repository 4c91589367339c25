/**
 * Some receivers refuse a request with status 200, and say so only in the body. Only plain refusals count here, because
 * a message that is taken for refused is posted again.
 */
import { answerWithin, KIB, orElse, SECOND } from "../../base/mod.ts";

/** A refusal is short and comes with the headers, so no more of a body is read or waited for. */
const BODY_BYTES_MAX = 16 * KIB;
const BODY_MS_MAX = 2 * SECOND;

/**
 * The beginnings of refusals. healthchecks.io wraps its own as in "OK (not found)". Many receivers repeat Cell's
 * message, which may contain such words but never begins with them.
 */
const REFUSING_TEXTS = [
  /^(?:ok \()?(?:(?:\w+[ _])?not[ _]found|no such|rate[ _]?limit(?:ed| exceeded)|too many requests)/i,
  /^(?:unknown|invalid)[ _](?:auth|channel|check|key|monitor|payload|token|url|webhook)/i,
  /^(?:error|failed)(?:$|:(?! *(?:0|no|none|null|false)\b))/i,
  /^(?:unauthorized|forbidden|access denied|webhook message delivery failed)/i,
];

/** The advice for the user, by the first pattern that a refusal matches. */
const EXPLANATIONS = [
  [/not[ _]found|no such|unknown (?!error)/i, 'the receiver answers "not found": check the URL'],
  [/rate[ _]?limit|too many/i, 'the receiver answers "rate limited", and has ignored the request'],
] as const;

/** Consumes a body, and explains the refusal in it, if any. It never quotes the body, which may repeat the secret URL. */
export async function refusalIn(body: ReadableStream<Uint8Array>): Promise<string | undefined> {
  const text = (await beginningOf(body)).trim();
  if (!isRefusal(orElse<unknown>(() => JSON.parse(text), text))) return undefined;
  return EXPLANATIONS.find(([pattern]) => pattern.test(text))?.[1] ??
    "the receiver answers with an error: check the URL";
}

/** Judges an answer or its `error`. A field's name proves nothing: `"error":"none"` and `"code":1000` report success. */
function isRefusal(answer: unknown): boolean {
  if (typeof answer === "string") return REFUSING_TEXTS.some((pattern) => pattern.test(answer));
  if (typeof answer !== "object" || answer === null) return false;
  const { ok, success, status, code, errcode, error, msg } = answer as Record<string, unknown>;
  const verdict = ok ?? success;
  if (typeof verdict === "boolean") return !verdict;
  if (typeof errcode === "number") return errcode !== 0 && errcode !== 200;
  return error === true || [status, code].some(isHttpFailure) || [status, error, msg].some(isRefusal);
}

function isHttpFailure(code: unknown): boolean {
  return typeof code === "number" && code >= 400 && code < 600;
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
