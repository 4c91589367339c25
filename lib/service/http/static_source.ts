import type { RequestHead, ResponsePart } from "../proxy_protocol/mod.ts";
import { headerOf } from "../../base/mod.ts";
import { Reply } from "./reply.ts";
import type { RequestBody, Source } from "./request.ts";
import type { StaticFiles } from "./static_files.ts";

/** Matches the URL of a script, style, font or image. */
const ASSET = /^[^?]*\.(?:m?js|css|map|wasm|woff2?|[ot]tf|png|jpe?g|gif|svg|webp|avif|ico)(?:\?|$)/i;

/** The source of a service that has no program: it refuses everything. */
export const NO_SOURCE: Source = {
  request({ method }, _, reply) {
    if (method === "GET" || method === "HEAD") reply.sendText(method, 404, "Not Found");
    else reply.sendText(method, 405, "Method Not Allowed", ["allow", "GET, HEAD"]);
  },
  webSocket: ({ method }, _, reply) => reply.sendText(method, 404, "Not Found"),
  close() {},
};

/**
 * Serves static files, and passes other requests to `source`. With `isSpa`, index.html replaces the source's 404 for a
 * browser that asks for a page. If the service has only files, every client gets index.html, except for a missing
 * script, style, font or image. A service with only files and without `isSpa` answers /about with about.html, and other
 * paths with 404.html.
 */
export function withStaticFiles(source: Source, files: StaticFiles, isSpa: boolean): Source {
  return {
    request(head, body, reply) {
      if (head.method !== "GET" && head.method !== "HEAD") return source.request(head, body, reply);
      if (files.answer(head, reply)) return;
      if (!isSpa && source === NO_SOURCE && files.answerWithPage(head, reply)) return;
      if (isSpa && source === NO_SOURCE && !ASSET.test(head.target)) files.answerWithIndex(head, reply);
      else if (isSpa && headerOf(head.headers, "accept")?.includes("text/html")) {
        answerPage(source, files, head, body, reply);
      } else source.request(head, body, reply);
    },
    webSocket: (head, messages, reply) => source.webSocket(head, messages, reply),
    upgrade: source.upgrade,
    close: () => source.close(),
  };
}

function answerPage(source: Source, files: StaticFiles, head: RequestHead, body: RequestBody, reply: Reply): void {
  const answer = new Reply();
  reply.onCancel = () => answer.cancel();
  reply.onDrain = answer.onReady = () => {
    if (answer.status === 404) {
      reply.onDrain = undefined;
      answer.cancel();
      return files.answerWithIndex(head, reply);
    }
    while (!answer.isEmpty && !reply.isFull) {
      const part = answer.take() as ResponsePart;
      reply.push(part, part.bytes.length);
    }
    if (answer.isEmpty && answer.isOver) reply.end(answer.error);
    else reply.flush();
  };
  source.request(head, body, answer);
}
