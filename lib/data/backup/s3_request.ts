/** The requests that Bun's S3 client cannot make: it sends no `Content-MD5`, hides the headers of an answer, and reads no bucket's settings. */
import { createHash, createHmac, hash } from "node:crypto";
import { KIB } from "../../base/mod.ts";

const TEXT_LENGTH_MAX = 64 * KIB;

/** The settings that sign a request. `sessionToken` may be empty. */
export type S3Signer = Readonly<Record<"accessKeyId" | "secretAccessKey" | "sessionToken" | "region", string>>;

/** Uploads an object with the checksum that Object Lock requires. Like Bun's, its errors have the server's `code`. */
export async function putObject(signer: S3Signer, url: URL, body: Uint8Array, signal: AbortSignal): Promise<void> {
  const headers = signedHeaders(signer, "PUT", url, body);
  const answer = await fetch(url, { method: "PUT", headers, body, signal, redirect: "manual" });
  const text = await textOf(answer);
  if (answer.status === 200) return;
  const message = /<Message>([^<]*)/.exec(text)?.[1] ?? "the upload was refused";
  throw Object.assign(new Error(message), { code: /<Code>(\w{1,64})</.exec(text)?.[1] ?? `status ${answer.status}` });
}

/** Returns the region that the server names for the bucket of `url`, if any. */
export async function askRegion(signer: S3Signer, url: URL, signal: AbortSignal): Promise<string | undefined> {
  const headers = signedHeaders(signer, "HEAD", url, new Uint8Array());
  const answer = await fetch(url, { method: "HEAD", headers, signal, redirect: "manual" });
  return answer.headers.get("x-amz-bucket-region")?.match(/^[\w-]{1,64}$/)?.[0];
}

/** Returns the XML of a setting of the bucket at `url`, such as `versioning`, or that of the server's refusal. */
export async function askBucket(signer: S3Signer, url: URL, setting: string, signal: AbortSignal): Promise<string> {
  const query = new URL(`${url.pathname.replace(/(?<=.)\/$/, "")}?${setting}=`, url);
  const headers = signedHeaders(signer, "GET", query, new Uint8Array());
  return await textOf(await fetch(query, { headers, signal, redirect: "manual" }));
}

async function textOf(answer: Response): Promise<string> {
  let text = "";
  for await (const bytes of answer.body ?? []) {
    text += Buffer.from(bytes).toString();
    if (text.length > TEXT_LENGTH_MAX) break;
  }
  return text;
}

/** Signs a request with at most one query parameter by AWS Signature Version 4. */
function signedHeaders(signer: S3Signer, method: string, url: URL, body: Uint8Array): Record<string, string> {
  const time = new Date().toISOString().replace(/[-:]|\.\d+/g, "");
  const bodyHash = hash("sha256", body);
  // The signature needs the names in sorted order.
  const headers = {
    ...method === "PUT" && { "content-md5": createHash("md5").update(body).digest("base64") },
    host: url.host,
    "x-amz-content-sha256": bodyHash,
    "x-amz-date": time,
    ...signer.sessionToken !== "" && { "x-amz-security-token": signer.sessionToken },
  };
  const names = Object.keys(headers).join(";");
  const lines = Object.entries(headers).map(([name, value]) => `${name}:${value}`);
  const request = [method, url.pathname, url.search.slice(1), ...lines, "", names, bodyHash].join("\n");
  const scope = [time.slice(0, 8), signer.region, "s3", "aws4_request"];
  const signature = [...scope, ["AWS4-HMAC-SHA256", time, scope.join("/"), hash("sha256", request)].join("\n")]
    .reduce(
      (key, text) => createHmac("sha256", key).update(text).digest(),
      Buffer.from(`AWS4${signer.secretAccessKey}`),
    )
    .toString("hex");
  const credential = [signer.accessKeyId, ...scope].join("/");
  return {
    ...headers,
    authorization: `AWS4-HMAC-SHA256 Credential=${credential}, SignedHeaders=${names}, Signature=${signature}`,
  };
}
