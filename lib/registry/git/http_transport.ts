import type { GitHttpResponse } from "isomorphic-git/http/web";
import { answerWithin, CellError, SECOND, toCellError } from "../../base/mod.ts";
import type { GitAddress } from "./git_address.ts";
import { type GitCredentials, gitCredentials } from "./git_credentials.ts";
import { asBody, type GitService, type GitTransport, readAnswer, unlessSilent } from "./git_transport.ts";
import { hostMessage, refusalText } from "./host_message.ts";
import { retryAfterMs, RetryWaits } from "./retry_after.ts";

const REDIRECTS_MAX = 5;
/** The maximum wait for the body of an error response. */
const REASON_WAIT_MS = 5 * SECOND;

/** Git's smart HTTP protocol (gitprotocol-http). Credentials are sent only after the server has asked for them. */
export class HttpTransport implements GitTransport {
  /** The passwords sent to the server, to be redacted if it repeats them in a message. */
  readonly secrets: string[] = [];
  readonly #origin: string;
  readonly #user: string;
  readonly #waits: RetryWaits;
  /** The repository's URL, which changes after a redirect. */
  #url: string;
  #credentials: GitCredentials | undefined;

  constructor(
    { url, user }: Pick<GitAddress & { kind: "http" }, "url" | "user">,
    private readonly isAnonymous: boolean,
    private readonly signal: AbortSignal,
  ) {
    this.#url = url;
    this.#origin = new URL(url).origin;
    this.#user = user;
    this.#waits = new RetryWaits(url, signal);
  }

  async advertise(service: GitService): Promise<Uint8Array> {
    const suffix = `/info/refs?service=${service}`;
    for (let redirects = 0;; redirects++) {
      const response = await this.#answered(() => unlessSilent(this.#request(suffix, {})));
      const location = response.statusCode >= 300 && response.statusCode < 400 && response.headers?.["location"];
      if (!location || redirects === REDIRECTS_MAX) {
        return await this.#bodyOf(response, `application/x-${service}-advertisement`);
      }
      this.#move(new URL(location, this.#url + suffix), suffix);
    }
  }

  async exchange(service: GitService, request: Uint8Array): Promise<Uint8Array> {
    const accept = `application/x-${service}-result`;
    const headers = { "content-type": `application/x-${service}-request`, accept };
    const send = () => this.#request(`/${service}`, headers, request);
    // A push has no idle timeout, since the server sends nothing during the upload.
    return await this.#bodyOf(
      await this.#answered(service === "git-receive-pack" ? send : () => unlessSilent(send())),
      accept,
    );
  }

  #move(to: URL, suffix: string): void {
    const isAsSafe = to.protocol === "https:" || (to.protocol === "http:" && this.#url.startsWith("http:"));
    if (!isAsSafe || !to.href.endsWith(suffix)) {
      throw new CellError("UNAVAILABLE", `it redirects to ${to.origin}${to.pathname}, which is not followed`);
    }
    this.#url = `${to.origin}${to.pathname}${to.search}`.slice(0, -suffix.length);
    if (to.origin !== this.#origin) this.#credentials = undefined;
  }

  /** Sends a request, and repeats it if the server asks for credentials or sends `Retry-After`. */
  async #answered(send: () => Promise<GitHttpResponse>): Promise<GitHttpResponse> {
    for (;;) {
      await this.#waits.wait();
      const response = await send();
      const waitMs = retryAfterMs(response.statusCode, response.headers ?? {});
      if (waitMs !== undefined) this.#waits.note(waitMs, (await this.#refusal(response)).message);
      else if (response.statusCode !== 401) return response;
      else {
        this.#credentials = await this.#firstCredentials().catch(async (error: unknown) => {
          throw await this.#refusal(response, toCellError(error));
        });
      }
    }
  }

  async #firstCredentials(): Promise<GitCredentials> {
    if (this.#credentials !== undefined) {
      throw new CellError("UNAUTHENTICATED", `it refuses ${this.#credentials.source}`);
    }
    const url = new URL(this.#url);
    if (this.isAnonymous || url.origin !== this.#origin) {
      throw new CellError(
        "UNAUTHENTICATED",
        `${url.href} asks for a token, and only an address that you named gets one`,
      );
    }
    const credentials = await gitCredentials(url, this.#user, this.signal);
    this.secrets.push(...credentials.secrets);
    return credentials;
  }

  async #bodyOf(response: GitHttpResponse, type: string): Promise<Uint8Array> {
    if (response.statusCode !== 200) throw await this.#refusal(response);
    return await bodyOf(response, type);
  }

  /** The error for a response, with the server's own reason. */
  async #refusal({ statusCode, headers, body }: GitHttpResponse, error = failureOf(statusCode)): Promise<CellError> {
    // If reading the body fails, the status alone is enough.
    const text = await answerWithin(refusalText(headers?.["content-type"], body!).catch(() => ""), REASON_WAIT_MS);
    const reason = hostMessage(text ?? "", this.secrets);
    return reason === "" ? error : new CellError(error.code, `${error.message}. The server says: ${reason}`);
  }

  async #request(suffix: string, headers: Record<string, string>, body?: Uint8Array): Promise<GitHttpResponse> {
    // Use `http/web`, because `http/node` times out after 5 idle seconds.
    const { request } = await import("isomorphic-git/http/web");
    try {
      return await request({
        url: this.#url + suffix,
        method: body === undefined ? "GET" : "POST",
        headers: {
          ...headers,
          // Some hosts serve an address without ".git" only to a user agent that begins with "git/".
          "user-agent": "git/cell",
          ...(this.#credentials && { authorization: this.#credentials.authorization }),
        },
        ...(body && { body: asBody(body) }),
        fetchOptions: { redirect: "manual", signal: this.signal },
      });
    } catch (error) {
      throw new CellError("UNAVAILABLE", `it cannot be reached: ${toCellError(error).message}`, { cause: error });
    }
  }
}

function failureOf(status: number): CellError {
  if (status === 404) return new CellError("NOT_FOUND", "there is no such repository (HTTP 404)");
  if (status === 403) return new CellError("PERMISSION_DENIED", "the server does not allow it (HTTP 403)");
  return new CellError("UNAVAILABLE", `the server answers with HTTP ${status}`);
}

async function bodyOf({ headers, body }: GitHttpResponse, type: string): Promise<Uint8Array> {
  const found = headers?.["content-type"] ?? "no type";
  if (!found.startsWith(type)) {
    throw new CellError("FAILED_PRECONDITION", `it is not a git server: expected ${type}, found ${hostMessage(found)}`);
  }
  const chunks = body![Symbol.asyncIterator]();
  return await readAnswer(() => unlessSilent(chunks.next()));
}
