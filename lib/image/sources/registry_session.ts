import { CellError, orElse, parseRetryAfterMs, SECOND } from "../../base/mod.ts";
import { DOCKER_HUB, fieldsOf, itemsOf, parseDocument, quoted, type RegistryReference } from "../format/mod.ts";
import { collectDocument } from "./image_source.ts";
import { isOnLoopback, referredUrl, type RegistryRequest, send } from "./registry_http.ts";

/** A scheme, or a parameter with its quoted or plain value. */
const WORD = /([\w-]+)(?:\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,]*)))?/g;

/** The requests to one repository of a registry, with their login. */
export class RegistrySession {
  readonly #base: URL;
  readonly #basic: string | undefined;
  readonly #authorizations = new Map<string, string | undefined>();
  #speaksPlainHttp = false;

  /** `credentials` are "user:password". With `closed`, each request has to pass `assertOnInternet`. */
  constructor(
    private readonly reference: RegistryReference,
    credentials: string | undefined,
    private readonly closed: readonly string[] | undefined,
  ) {
    const host = reference.registry === DOCKER_HUB ? "registry-1.docker.io" : reference.registry;
    const scheme = isOnLoopback(new URL(`https://${host}`)) ? "http" : "https";
    this.#base = new URL(`${scheme}://${host}/v2/${reference.repository}/`);
    if (credentials?.includes(":") === false) {
      throw new CellError("INVALID_ARGUMENT", "the login for the registry has to be USER:PASSWORD");
    }
    this.#basic = credentials && `Basic ${Buffer.from(credentials.trim()).toBase64()}`;
  }

  /** Requests a path within the repository, and logs in if the registry asks. The response may have any status. */
  async request(path: string, request: RegistryRequest): Promise<Response> {
    const ask = (): Promise<Response> =>
      send(new URL(path, this.#base), { ...request, authorizations: this.#authorizations, closed: this.closed });
    let response = await ask();
    // A registry on loopback that has TLS answers 400 to plain HTTP.
    if (response.status === 400 && response.url.startsWith("http:") && !this.#speaksPlainHttp) {
      await response.body?.cancel();
      this.#base.protocol = "https:";
      response = await ask();
    }
    this.#speaksPlainHttp ||= response.url.startsWith("http:");
    if (response.status !== 401) return response;
    const asker = new URL(response.url);
    const login = asker.origin === this.#base.origin ? this.#basic : undefined;
    const challenges = parseChallenges(response.headers.get("www-authenticate") ?? "");
    const bearer = challenges.get("bearer");
    if (bearer === undefined && !(challenges.has("basic") && login)) return response;
    await response.body?.cancel();
    const token = bearer && await this.#token(bearer, asker, login, request.signal);
    this.#authorizations.set(asker.origin, token === undefined ? login : `Bearer ${token}`);
    return await ask();
  }

  /** The error for a response that is not a success. */
  async refusal(response: Response): Promise<CellError> {
    const { status, headers } = response;
    const answer = `${new URL(response.url).host} answers ${status}${await explanationIn(response)}`;
    if (status === 404) {
      return new CellError(
        "NOT_FOUND",
        `${answer}. Check the image's name and tag in cell.toml, and run cell deploy again.`,
      );
    }
    if (status === 416) return new CellError("DATA_LOSS", "the blob is corrupt: it is shorter than its manifest says");
    if (status === 401 || status === 403) {
      // Registries do not reveal whether a private repository exists.
      const why = this.#basic === undefined
        ? "The image does not exist, or needs a login"
        : "The login is wrong, or gives no access to an image of this name";
      return new CellError("UNAUTHENTICATED", `${answer}. ${why}.`);
    }
    if (status !== 429) return new CellError(status >= 500 ? "UNAVAILABLE" : "FAILED_PRECONDITION", answer);
    const waitMs = parseRetryAfterMs(headers.get("retry-after"), Date.now());
    const when = waitMs ? `in ${Math.ceil(waitMs / SECOND)} s` : "later";
    return new CellError(
      "UNAVAILABLE",
      `${answer}. It limits pulls: try again ${when}${this.#basic ? "" : ", or with a login"}.`,
    );
  }

  async #token(
    challenge: ReadonlyMap<string, string>,
    asker: URL,
    login: string | undefined,
    signal: AbortSignal | undefined,
  ): Promise<string> {
    const realm = challenge.get("realm");
    const service = challenge.get("service");
    if (!realm) {
      throw new CellError("FAILED_PRECONDITION", `${asker.host} asks for a token, but names no server for it`);
    }
    const url = referredUrl(realm, asker);
    if (service) url.searchParams.set("service", service);
    // GHCR refuses a scope beyond the one that it has asked for. Artifactory and GCR may ask for none.
    const scopes = challenge.get("scope")?.match(/\S+/g) ?? [`repository:${this.reference.repository}:pull`];
    for (const scope of scopes) url.searchParams.append("scope", scope);
    const authorizations = new Map([[url.origin, login]]);
    const response = await send(url, { method: "GET", authorizations, closed: this.closed, signal });
    if (!response.ok) throw await this.refusal(response);
    const bytes = await collectDocument(response.body, "the token");
    const fields = orElse(() => fieldsOf(parseDocument(bytes, "the token"), "the token"), undefined);
    const token = fields?.["token"] || fields?.["access_token"];
    if (typeof token === "string" && /^[ -~]+$/.test(token)) return token;
    throw new CellError("UNAVAILABLE", `${url.host} has answered a login without a token`);
  }
}

/** The registry's own words for an error, in parentheses. Proxies and blob stores answer in other formats, which give "". */
async function explanationIn(response: Response): Promise<string> {
  const bytes = await collectDocument(response.body, "the answer");
  const message = orElse(() => {
    const [first] = itemsOf(fieldsOf(parseDocument(bytes, "the answer"), "the answer")["errors"], "errors");
    return fieldsOf(first, "errors")["message"];
  }, undefined);
  return message === undefined ? "" : ` (${quoted(message)})`;
}

/** The parameters of each scheme in a `WWW-Authenticate` header (RFC 9110, 11.6.1). All names are in lower case. */
function parseChallenges(header: string): Map<string, Map<string, string>> {
  const challenges = new Map<string, Map<string, string>>();
  let parameters = new Map<string, string>();
  for (const [, name = "", inQuotes, plain] of header.matchAll(WORD)) {
    const value = inQuotes?.replace(/\\(.)/g, "$1") ?? plain;
    if (value === undefined) challenges.set(name.toLowerCase(), parameters = new Map());
    else parameters.set(name.toLowerCase(), value);
  }
  return challenges;
}
