import { CellError } from "../../base/mod.ts";
import { isDigest, MANIFEST_TYPES, quoted, type RegistryReference } from "../format/mod.ts";
import { type BlobSource, storeDocument } from "../store/mod.ts";
import { collectDocument, type ImageSource } from "./image_source.ts";
import { RegistrySession } from "./registry_session.ts";

/** A registry hides or converts a manifest whose type the request does not name. */
const ACCEPT = { manifests: [...MANIFEST_TYPES, "*/*"].join(", "), blobs: "*/*" } as const;
/** A blob store or a proxy may answer a range with these statuses, and still serve the whole blob. */
const RANGE_REFUSALS = [400, 403, 501];

/** An image in a registry. It takes the arguments of `RegistrySession`, and sends no request yet. */
export function openRegistry(
  reference: RegistryReference,
  credentials: string | undefined,
  closed?: readonly string[],
): ImageSource {
  const session = new RegistrySession(reference, credentials, closed);
  const source = (kind: keyof typeof ACCEPT): BlobSource => ({
    name: "the registry",
    async *read(digest, offset, signal): AsyncGenerator<Uint8Array> {
      const get = (headers: Record<string, string>): Promise<Response> =>
        session.request(`${kind}/${digest}`, { method: "GET", headers: { accept: ACCEPT[kind], ...headers }, signal });
      let response = await get(offset > 0 ? { range: `bytes=${offset}-` } : {});
      if (offset > 0 && RANGE_REFUSALS.includes(response.status)) {
        await response.body?.cancel();
        response = await get({});
      }
      if (!response.ok) throw await session.refusal(response);
      yield* bodyFrom(offset, response);
    },
  });
  return {
    resolve: async (signal) => reference.digest ?? await resolveTag(session, `manifests/${reference.tag}`, signal),
    manifests: source("manifests"),
    blobs: source("blobs"),
  };
}

async function resolveTag(session: RegistrySession, path: string, signal: AbortSignal | undefined): Promise<string> {
  const headers = { accept: ACCEPT.manifests };
  const head = await session.request(path, { method: "HEAD", headers, signal });
  const digest = head.headers.get("docker-content-digest");
  // The digest of Docker's signed schema 1 is not that of its bytes, so it would be reported as corrupt instead of outdated.
  if (head.ok && isDigest(digest) && !head.headers.get("content-type")?.includes("prettyjws")) return digest;
  if (head.status === 429) throw await session.refusal(head);
  // After a failure, too: only the answer to a GET says why.
  const response = await session.request(path, { method: "GET", headers, signal });
  if (!response.ok) throw await session.refusal(response);
  return (await storeDocument(await collectDocument(response.body, "the manifest"))).digest;
}

async function* bodyFrom(offset: number, { status, headers, body }: Response): AsyncGenerator<Uint8Array> {
  const range = headers.get("content-range");
  let at = Number(/^bytes (\d+)-/.exec(range ?? "")?.[1] ?? (status === 206 ? offset : 0));
  if (at > offset) throw new CellError("DATA_LOSS", `expected the bytes from ${offset} on, found ${quoted(range)}`);
  for await (const chunk of body ?? []) {
    // Skipped chunks are passed on empty, so that the transfer does not count as silent.
    yield chunk.subarray(Math.max(0, offset - at));
    at += chunk.length;
  }
}
