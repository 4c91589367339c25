import type { GitHttpResponse } from "isomorphic-git/http/web";
import { CellError, toCellError } from "../../base/mod.ts";
import { type GitCredentials, gitCredentials } from "./git_credentials.ts";
import { asBody, type GitService, type GitTransport, readAnswer, unlessSilent } from "./git_transport.ts";

const REDIRECTS_MAX = 5;

/** Git's smart HTTP protocol (gitprotocol-http). Credentials are sent only after the server has asked for them. */
export class HttpTransport implements GitTransport {
  readonly #origin: string;
  readonly #isAnonymous: boolean;
  readonly #signal: AbortSignal;
  /** Changes when the repository has moved. */
  #url: string;
  #credentials: GitCredentials | undefined;

  constructor(url: string, isAnonymous: boolean, signal: AbortSignal) {
    this.#url = url;
    this.#origin = new URL(url).origin;
    this.#isAnonymous = isAnonymous;
    this.#signal = signal;
  }

  async advertise(service: GitService): Promise<Uint8Array> {
    const suffix = `/info/refs?service=${service}`;
    for (let redirects = 0;; redirects++) {
      const response = await this.#authorized(() => unlessSilent(this.#request(suffix, {})));
      const location = response.statusCode >= 300 && response.statusCode < 400 && response.headers?.["location"];
      if (!location || redirects === REDIRECTS_MAX) {
        return await bodyOf(response, `application/x-${service}-advertisement`);
      }
      this.#move(new URL(location, this.#url + suffix), suffix);
    }
  }

  async exchange(service: GitService, request: Uint8Array): Promise<Uint8Array> {
    const accept = `application/x-${service}-result`;
    const headers = { "content-type": `application/x-${service}-request`, accept };
    const send = () => this.#request(`/${service}`, headers, request);
    // The server is silent for as long as a push is on its way.
    return await bodyOf(
      await this.#authorized(service === "git-receive-pack" ? send : () => unlessSilent(send())),
      accept,
    );
  }

  #move(to: URL, suffix: string): void {
    const isAsSafe = to.protocol === "https:" || (to.protocol === "http:" && this.#url.startsWith("http:"));
    if (!isAsSafe || !to.href.endsWith(suffix)) {
      throw new CellError("UNAVAILABLE", `it redirects to ${to.origin}${to.pathname}, which is not followed`);
    }
    this.#url = to.href.slice(0, -suffix.length);
    if (to.origin !== this.#origin) this.#credentials = undefined;
  }

  /** Sends a request, and once more with credentials when the server asks for them. */
  async #authorized(send: () => Promise<GitHttpResponse>): Promise<GitHttpResponse> {
    const response = await send();
    if (response.statusCode !== 401) return response;
    if (this.#credentials !== undefined) {
      throw new CellError("UNAUTHENTICATED", `it refuses ${this.#credentials.source}`);
    }
    const url = new URL(this.#url);
    if (this.#isAnonymous || url.origin !== this.#origin) {
      throw new CellError(
        "UNAUTHENTICATED",
        `${url.href} asks for a token, and only an address that you named gets one`,
      );
    }
    this.#credentials = await gitCredentials(url, this.#signal);
    return await this.#authorized(send);
  }

  async #request(suffix: string, headers: Record<string, string>, body?: Uint8Array): Promise<GitHttpResponse> {
    // `http/node` gives up after 5 silent seconds.
    const { request } = await import("isomorphic-git/http/web");
    try {
      return await request({
        url: this.#url + suffix,
        method: body === undefined ? "GET" : "POST",
        headers: {
          ...headers,
          // Some hosts serve an address without ".git" only to this kind of name.
          "user-agent": "git/cell",
          ...(this.#credentials && { authorization: this.#credentials.authorization }),
        },
        ...(body && { body: asBody(body) }),
        fetchOptions: { redirect: "manual", signal: this.#signal },
      });
    } catch (error) {
      throw new CellError("UNAVAILABLE", `it cannot be reached: ${toCellError(error).message}`, { cause: error });
    }
  }
}

async function bodyOf({ statusCode, headers, body }: GitHttpResponse, type: string): Promise<Uint8Array> {
  if (statusCode === 404) throw new CellError("NOT_FOUND", "there is no such repository (HTTP 404)");
  if (statusCode === 403) throw new CellError("PERMISSION_DENIED", "the server does not allow it (HTTP 403)");
  if (statusCode !== 200) throw new CellError("UNAVAILABLE", `the server answers with HTTP ${statusCode}`);
  const found = headers?.["content-type"] ?? "no type";
  if (!found.startsWith(type)) {
    throw new CellError("FAILED_PRECONDITION", `it is no git server: expected ${type}, found ${found}`);
  }
  const chunks = body![Symbol.asyncIterator]();
  return await readAnswer(() => unlessSilent(chunks.next()));
}
