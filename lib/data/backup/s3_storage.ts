import {
  answerWithin,
  backoffMs,
  CellError,
  errorCode,
  KIB,
  MIB,
  MS,
  SECOND,
  shortened,
  succeeds,
  toCellError,
} from "../../base/mod.ts";
import { addressingsOf } from "./s3_addressing.ts";
import { askBucket, askRegion, putObject, type S3Signer } from "./s3_request.ts";
import { MissingBucket, type Storage, type StoredObject } from "./storage.ts";
import { REMEDIES, type SettingsSource, type Variables } from "./variables.ts";

const ATTEMPTS_MAX = 4;
/**
 * The number of attempts at a download, about a minute in total. A failed upload resumes later, but a failed download
 * ends a restore that may have run for hours.
 */
const DOWNLOAD_ATTEMPTS_MAX = 13;
const ANSWER_MS_MAX = 20 * SECOND;
/** The time for a question about the bucket's settings, whose answer is only advice. */
const SETTING_MS_MAX = 3 * SECOND;
/** The slowest expected transfer rate. A request's timeout grows with its size at this rate. */
const SLOWEST_BYTES_PER_MS = 16 * KIB / SECOND;
/** The errors for a bucket in another region. */
const REGION_ERRORS = [
  "PermanentRedirect",
  "AuthorizationHeaderMalformed",
  "IllegalLocationConstraintException",
];
const LASTING_ERRORS = [
  ...REGION_ERRORS,
  "AccessDenied",
  "InvalidAccessKeyId",
  "SignatureDoesNotMatch",
  "NoSuchBucket",
];
/** Advice for the errors that a wrong endpoint causes, whose own messages do not point to it. */
const ADVICE: Readonly<Record<string, string>> = {
  TLSHandshakeFailed: "If the server has no TLS, begin S3_ENDPOINT with http://",
  // Downloads and deletions handle this code themselves, so the server has taken a listing for a download.
  NoSuchKey: "S3_ENDPOINT must not have the bucket in its path",
};

/**
 * Returns the S3 client's settings from a service's variables. All are set, because Bun would fill in a missing one
 * from the agent's environment.
 */
export function s3Settings(
  variables: Variables,
): S3Signer & { readonly endpoint: string } {
  const first = (...names: string[]): string => names.map((name) => variables[name]?.trim()).find(Boolean) ?? "";
  // Take all credentials from either the S3_ or the AWS_ variables, never a mix.
  const family = first("S3_ACCESS_KEY_ID") ? "S3" : "AWS";
  const region = first("S3_REGION", "AWS_REGION", "AWS_DEFAULT_REGION") || "us-east-1";
  return {
    accessKeyId: first(`${family}_ACCESS_KEY_ID`),
    secretAccessKey: first(`${family}_SECRET_ACCESS_KEY`),
    sessionToken: first(`${family}_SESSION_TOKEN`),
    region,
    endpoint: first("S3_ENDPOINT", "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL", "AWS_ENDPOINT") ||
      `https://s3.${region}.amazonaws.com`,
  };
}

/** A backup below `s3://bucket/prefix`. */
export class S3Storage implements Storage {
  /** A client for each way to name the bucket, until a listing has shown which one the server takes. */
  #clients: readonly Bun.S3Client[];
  readonly #signer: S3Signer;
  readonly #prefix: string;

  /** Makes no request. Throws FAILED_PRECONDITION without credentials, or for a malformed endpoint. */
  constructor(place: string, variables: Variables, private readonly source: SettingsSource = "service") {
    const [bucket, ...folders] = place.slice("s3://".length).split("/").filter(Boolean);
    const settings = this.#signer = s3Settings(variables);
    if (!settings.accessKeyId || !settings.secretAccessKey) {
      throw new CellError(
        "FAILED_PRECONDITION",
        `it has no credentials. Set S3_ACCESS_KEY_ID and S3_SECRET_ACCESS_KEY ${REMEDIES[source].set}`,
      );
    }
    if (!succeeds(() => new Bun.S3Client({ endpoint: settings.endpoint }))) {
      throw new CellError(
        "FAILED_PRECONDITION",
        "its endpoint is no URL. Set S3_ENDPOINT to one such as https://s3.example.com, without quotes",
      );
    }
    this.#prefix = folders.map((folder) => `${folder}/`).join("");
    this.#clients = addressingsOf(settings.endpoint, bucket!).map((addressing) =>
      new Bun.S3Client({ ...settings, ...addressing, bucket: bucket!, retry: 0 })
    );
    // Bun's client cannot be told to use no session token.
    if (!settings.sessionToken && this.#client.presign("probe").includes("X-Amz-Security-Token")) {
      throw new CellError("FAILED_PRECONDITION", REMEDIES[source].strayToken);
    }
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    await this.#request(bytes.length, (signal) => putObject(this.#signer, this.#url(name), bytes, signal));
  }

  get(name: string): Promise<Uint8Array | undefined> {
    const download = () => this.#client.file(this.#prefix + name).bytes().catch(ignoreMissing);
    // A proxy may answer 404 while the storage is down. So an object counts as missing only if a listing has just
    // succeeded.
    const confirmMissing = () => listPage(this.#client, { prefix: this.#prefix + name }).then(download);
    return this.#request(2 * MIB, async () => await download() ?? await confirmMissing(), DOWNLOAD_ATTEMPTS_MAX);
  }

  has(name: string): Promise<boolean> {
    return this.#request(0, () => this.#client.exists(this.#prefix + name));
  }

  async *list(folder: string): AsyncGenerator<StoredObject> {
    for (const query: Bun.S3ListObjectsOptions = { prefix: `${this.#prefix}${folder}/` };;) {
      const page = await this.#request(0, () => listPage(this.#client, query));
      for (const { key, lastModified = "" } of page.contents ?? []) {
        yield { name: key.slice(this.#prefix.length), storedAtMs: Date.parse(lastModified) };
      }
      if (page.isTruncated === false) return;
      query.continuationToken = page.nextContinuationToken!;
    }
  }

  async remove(name: string): Promise<void> {
    await this.#request(0, () => this.#client.delete(this.#prefix + name).catch(ignoreMissing));
  }

  /**
   * Whether the bucket keeps deleted objects as old versions, and no lifecycle rule ends them. False if the server does
   * not tell. Call it after another request has succeeded.
   */
  async keepsOldVersions(): Promise<boolean> {
    const url = new URL(".", this.#client.presign("probe"));
    const ask = (setting: string): Promise<string> =>
      askBucket(this.#signer, url, setting, AbortSignal.timeout(SETTING_MS_MAX)).catch(() => "");
    const [versioning, lifecycle] = await Promise.all([ask("versioning"), ask("lifecycle")]);
    return versioning.includes("<Status>Enabled<") && !lifecycle.includes("<NoncurrentVersionExpiration>");
  }

  get #client(): Bun.S3Client {
    return this.#clients[0]!;
  }

  /** Only a listing tells. An upload that names the bucket twice succeeds, under a wrong name. */
  async #findAddressing(): Promise<void> {
    const errors: unknown[] = [];
    for (const client of this.#clients) {
      try {
        await listPage(client, { prefix: `${this.#prefix}generations/`, maxKeys: 1 });
        return void (this.#clients = [client]);
      } catch (error) {
        errors.push(error);
      }
    }
    throw errors.find((error) => LASTING_ERRORS.includes(errorCode(error) ?? "")) ?? errors[0];
  }

  #url(name: string): URL {
    return new URL(this.#client.presign(this.#prefix + name).split("?")[0]!);
  }

  async #request<T>(bytes: number, send: (signal: AbortSignal) => Promise<T>, attemptsMax = ATTEMPTS_MAX): Promise<T> {
    for (let attempt = 1;; attempt++) {
      const overdue = new AbortController();
      try {
        const answer = this.#clients.length > 1
          ? this.#findAddressing().then(() => send(overdue.signal))
          : send(overdue.signal);
        return await answerWithin(answer, ANSWER_MS_MAX + bytes / SLOWEST_BYTES_PER_MS, () => {
          throw new CellError("UNAVAILABLE", "S3 does not answer");
        });
      } catch (error) {
        overdue.abort();
        // Retry a timeout of the first attempt, because its connection may have died silently. Give up if a later attempt
        // times out.
        if (error instanceof CellError && attempt > 1) throw error;
        const code = errorCode(error) ?? "an error";
        if (attempt === attemptsMax || LASTING_ERRORS.includes(code)) {
          const why = shortened(toCellError(error).message, 200);
          const advice = await this.#adviceFor(code);
          const message = `S3 fails with ${code}: ${why}${advice === undefined ? "" : ` (${advice})`}`;
          throw new (code === "NoSuchBucket" ? MissingBucket : CellError)("UNAVAILABLE", message);
        }
        await Bun.sleep(backoffMs(attempt, 100 * MS, 10 * SECOND));
      }
    }
  }

  async #adviceFor(code: string): Promise<string | undefined> {
    if (!REGION_ERRORS.includes(code)) return Object.hasOwn(ADVICE, code) ? ADVICE[code] : undefined;
    // If this request fails too, the advice only lacks the region's name.
    const region = await askRegion(this.#signer, this.#url("generations"), AbortSignal.timeout(ANSWER_MS_MAX))
      .catch(() => undefined);
    if (region === this.#signer.region) return `S3_ENDPOINT must be that of the region ${region}`;
    return `Set S3_REGION to ${region ?? "the bucket's region"} ${REMEDIES[this.source].set}`;
  }
}

async function listPage(client: Bun.S3Client, query: Bun.S3ListObjectsOptions): Promise<Bun.S3ListObjectsResponse> {
  const answer = await client.list(query);
  // A proxy's error page must not be mistaken for an empty bucket.
  if (answer.isTruncated === false || answer.nextContinuationToken) return answer;
  throw new Error("its answer is not a bucket listing");
}

function ignoreMissing(error: unknown): undefined {
  if (errorCode(error) !== "NoSuchKey") throw error;
}
