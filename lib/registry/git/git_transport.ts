import { answerWithin, CellError, MIB, SECOND } from "../../base/mod.ts";
import { ANSWER_BYTES_MAX, SILENCE_MS_MAX } from "./git_limits.ts";

/** The two programs of a git server: one for fetching, one for pushing. */
export type GitService = "git-upload-pack" | "git-receive-pack";

/** A connection to a git server for one job. Both steps use version 0 of git's protocol. */
export interface GitTransport {
  /** The server's list of refs, as pkt-lines. */
  advertise(service: GitService): Promise<Uint8Array>;
  /** Sends the request that follows `advertise`; resolves to the whole answer. */
  exchange(service: GitService, request: Uint8Array): Promise<Uint8Array>;
}

/** Awaits `step`, and rejects with DEADLINE_EXCEEDED after `SILENCE_MS_MAX`. */
export async function unlessSilent<T>(step: Promise<T>): Promise<T> {
  return await answerWithin(step, SILENCE_MS_MAX, () => {
    throw new CellError("DEADLINE_EXCEEDED", `the server said nothing for ${SILENCE_MS_MAX / SECOND} s`);
  });
}

/**
 * Reads a response to its end, or until `isWhole` returns true for a chunk. Throws RESOURCE_EXHAUSTED if it is too
 * large, and like `unlessSilent` after its first byte.
 */
export async function readAnswer(
  next: () => Promise<{ done?: boolean; value?: Uint8Array | undefined }>,
  isWhole: (chunk: Uint8Array) => boolean = () => false,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for (let bytes = 0;;) {
    const { value } = await (bytes === 0 ? next() : unlessSilent(next()));
    if (value === undefined) break;
    chunks.push(value);
    bytes += value.length;
    if (bytes > ANSWER_BYTES_MAX) {
      throw new CellError(
        "RESOURCE_EXHAUSTED",
        `the server's answer is over the limit of ${ANSWER_BYTES_MAX / MIB} MiB`,
      );
    }
    if (isWhole(value)) break;
  }
  return Buffer.concat(chunks);
}

/** Wraps bytes as a request or response body for isomorphic-git. */
export async function* asBody(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}
