/** The gateway's part of `[cell.http] password`. The site's workers compare it: see `lib/service/http`. */
import { PASSWORD_CHALLENGE, type RequestHead, withProof } from "../../service/proxy_protocol/mod.ts";
import { requestIdOf, withRequestId } from "../http_mapping/mod.ts";
import { type HttpProxy, makePrivate, type SiteRequest, statusResponse } from "../proxy/mod.ts";

const BASIC = /^basic +([a-z0-9+/]+=*)$/i;
/** A release without a password passes a check to its program, which answers like this or below 400. */
const NO_SUCH_PAGE = [404, 405];

/**
 * Asks a visitor for the password, or runs `answer` with a head that carries it to the worker. For a typed call, `proxy`
 * first has it checked, because the gateway's own errors name methods and types.
 */
export async function answerWithPassword(
  asked: SiteRequest,
  proxy: Pick<HttpProxy, "answer"> | undefined,
  answer: (head: RequestHead) => Promise<Response | undefined>,
): Promise<Response | undefined> {
  const [, credentials] = BASIC.exec(asked.request.headers.get("authorization") ?? "") ?? [];
  if (credentials === undefined) return statusResponse(401, { "WWW-Authenticate": PASSWORD_CHALLENGE });
  const headers = asked.head.headers.filter((_, index, all) => all[index - index % 2] !== "authorization");
  const head = { ...asked.head, headers };
  const checked = await proxy?.answer({
    ...asked,
    request: withRequestId(new Request("http://localhost/"), requestIdOf(asked.request)),
    head: withProof({ ...head, method: "GET" }, `check ${credentials}`),
    errorPage: undefined,
  });
  if (checked && checked.status >= 400 && !NO_SUCH_PAGE.includes(checked.status)) return checked;
  await checked?.body?.cancel();
  const response = await answer(withProof(head, `visit ${credentials}`));
  // A cache in front of the gateway would give a public response, such as a hashed asset, to everybody.
  if (response !== undefined) makePrivate(response.headers);
  return response;
}
