import { createReadStream, realpathSync } from "node:fs";
import { CellError, headerOf, KIB, MIB, orElse, tolerating } from "../../base/mod.ts";
import { HashedAssets, keptPackagesIn, mayBeHashed } from "../assets/mod.ts";
import type { RequestHead } from "../proxy_protocol/mod.ts";
import { filePart } from "./byte_range.ts";
import type { Reply } from "./reply.ts";
import { describeRequest } from "./request.ts";
import { type Encoding, ENCODINGS, StaticCache } from "./static_cache.ts";
import { findStaticFile, type StaticFile } from "./static_path.ts";

/** The minimum file size for compression. */
const COMPRESSED_BYTES_MIN = 256;
const COMPRESSED_BYTES_MAX = 8 * MIB;
/** A larger file is streamed from the disk unless it is compressed: each slow client could keep a copy of it in memory. */
const CACHED_FILE_BYTES_MAX = 256 * KIB;
const COMPRESSIBLE = /^text\/|javascript|json|xml|wasm|^font\/[ot]tf|icon/;

/** Answers GET and HEAD with the files of a folder. */
export class StaticFiles {
  readonly #cache = new StaticCache();
  readonly #root: string;
  readonly #prefix: string;
  readonly #hashed: HashedAssets;

  /**
   * Serves `folder` under the URL path `prefix`, and the hashed assets of other releases from `assetFolder`. Throws
   * NOT_FOUND if `folder` does not exist.
   */
  constructor(
    folder: string,
    prefix: string,
    private readonly assetFolder: string | undefined,
    private readonly log: (line: string) => void,
  ) {
    this.#root = orElse(() => realpathSync(folder), "");
    if (this.#root === "") {
      throw new CellError("NOT_FOUND", `serving static files: the folder ${folder} does not exist`);
    }
    this.#prefix = prefix === "/" ? "" : prefix;
    this.#hashed = new HashedAssets(this.#root, this.#prefix);
  }

  /** Answers a request for a file, whatever its method; false if it names none. */
  answer(head: RequestHead, reply: Reply): boolean {
    const { method, target } = head;
    const path = target.split("?", 1)[0]!;
    const file = this.#find(path) ?? this.#findKept(path);
    if (file === "folder") {
      reply.sendText(method, 301, "Moved Permanently", ["location", `${path}/${target.slice(path.length)}`]);
    } else if (file !== undefined) {
      this.#send(head, file, reply).catch((error: Error) => this.#fail(head, reply, error));
    }
    return file !== undefined;
  }

  /** Answers any request with index.html, or with 404 if there is none. */
  answerWithIndex(head: RequestHead, reply: Reply): void {
    if (!this.answer({ ...head, target: `${this.#prefix}/` }, reply)) reply.sendText(head.method, 404, "Not Found");
  }

  /**
   * Answers a request that names no file, as the generators of static sites expect: /about with about.html, and any
   * other path with 404.html. Returns false if the site has neither.
   */
  answerWithPage(head: RequestHead, reply: Reply): boolean {
    const page = this.#find(`${head.target.split("?", 1)[0]}.html`);
    const file = typeof page === "object" ? page : this.#find(`${this.#prefix}/404.html`);
    if (typeof file !== "object") return false;
    const sent = file === page ? this.#send(head, file, reply) : this.#sendNotFound(head, file, reply);
    sent.catch((error: Error) => this.#fail(head, reply, error));
    return true;
  }

  #find(path: string): ReturnType<typeof findStaticFile> {
    const isBelow = path === this.#prefix || path.startsWith(`${this.#prefix}/`);
    return isBelow ? findStaticFile(this.#root, path.slice(this.#prefix.length)) : undefined;
  }

  #findKept(path: string): StaticFile | undefined {
    const { assetFolder } = this;
    if (assetFolder === undefined || !mayBeHashed(path)) return undefined;
    for (const sha256 of keptPackagesIn(assetFolder)) {
      // The agent may remove a package's assets at any time.
      const file = tolerating(["ENOENT"], () => findStaticFile(realpathSync(`${assetFolder}/${sha256}`), path));
      if (typeof file === "object") return { ...file, isKept: true };
    }
    return undefined;
  }

  /** Sends the page for a missing file. Ranges and ETags do not apply to it. */
  async #sendNotFound({ method }: RequestHead, file: StaticFile, reply: Reply): Promise<void> {
    const content = await this.#cache.contentOf(file, undefined);
    const type = contentTypeOf(file.name);
    const headers = ["content-type", type, "content-length", `${content.length}`, "cache-control", "no-cache"];
    reply.send(404, headers, method === "HEAD" ? undefined : content);
  }

  async #send({ method, headers: asked }: RequestHead, file: StaticFile, reply: Reply): Promise<void> {
    const { name, path, stats: { size } } = file;
    const type = contentTypeOf(name);
    const range = method === "GET" ? headerOf(asked, "range") : undefined;
    const varies = size <= COMPRESSED_BYTES_MAX && size >= COMPRESSED_BYTES_MIN && COMPRESSIBLE.test(type);
    const encoding = varies && range === undefined ? chooseEncoding(headerOf(asked, "accept-encoding")) : undefined;
    const etag = `"${await this.#cache.hashOf(file)}${encoding === undefined ? "" : `-${encoding}`}"`;
    const isImmutable = file.isKept || this.#hashed.has(name);
    const headers = ["etag", etag, "cache-control", isImmutable ? "max-age=31536000, immutable" : "no-cache"];
    if (varies) headers.push("vary", "Accept-Encoding");
    const required = headerOf(asked, "if-match")?.split(",").map((tag) => tag.trim());
    if (required?.every((tag) => tag !== etag && tag !== "*")) {
      return reply.sendText(method, 412, "Precondition Failed");
    }
    const known = headerOf(asked, "if-none-match");
    if (known === "*" || known?.includes(etag)) return reply.send(304, headers);
    headers.push("content-type", type, "x-content-type-options", "nosniff", "accept-ranges", "bytes");
    if (encoding !== undefined) headers.push("content-encoding", encoding);
    const isCached = encoding !== undefined || size <= CACHED_FILE_BYTES_MAX;
    const content = isCached ? await this.#cache.contentOf(file, encoding) : undefined;
    // A packed file has no date that could show it to be unchanged, so a client that relies on one gets the whole file.
    const reliesOnDate = required === undefined && headerOf(asked, "if-unmodified-since") !== undefined;
    const isSameFile = !reliesOnDate && (headerOf(asked, "if-range") ?? etag) === etag;
    const part = filePart(isSameFile ? range : undefined, content?.length ?? size);
    const { status, start, end } = part;
    headers.push(...part.headers);
    if (method === "HEAD" || start === end) return reply.send(status, headers);
    if (content !== undefined) return reply.send(status, headers, content.subarray(start, end));
    reply.start({ status, headers });
    await reply.pipe(createReadStream(path, { start, end: end - 1 }));
  }

  #fail(head: RequestHead, reply: Reply, error: Error): void {
    const message = `the file for ${describeRequest(head)} cannot be read`;
    this.log(`error: ${message}: ${error.message}`);
    reply.end(new CellError("DATA_LOSS", message));
  }
}

/** The type of a file by its name. Text is UTF-8, or browsers would show it in a legacy encoding. */
function contentTypeOf(name: string): string {
  // Apple prescribes both this name, which has no extension, and the type.
  const { type } = Bun.file(name.endsWith("/apple-app-site-association") ? `${name}.json` : name);
  return type.startsWith("text/") && !type.includes("charset") ? `${type};charset=utf-8` : type;
}

/** The encoding with the highest weight in Accept-Encoding; undefined if it accepts none. */
function chooseEncoding(accepted = ""): Encoding | undefined {
  const weights = new Map(
    accepted.toLowerCase().replaceAll(" ", "").split(",").map((item) => {
      const [name, weight = "1"] = item.split(";q=");
      return [name, Number(weight)];
    }),
  );
  const weightOf = (encoding: Encoding) => weights.get(encoding) ?? weights.get("*") ?? 0;
  return ENCODINGS.filter((encoding) => weightOf(encoding) > 0).sort((a, b) => weightOf(b) - weightOf(a))[0];
}
