import { expect, test } from "bun:test";
import { problem } from "./core/testing/simulated_cluster.ts";
import { bodyOf, linesOf } from "./message_body.ts";
import { callWebhook, checkedUrl, domainOf } from "./webhook.ts";

type Body = Record<"message" | "text" | "content", string>;

function serve(fetch: (request: Request) => Response): Bun.Server<undefined> {
  return Bun.serve({ hostname: "127.0.0.1", port: 0, fetch });
}

test("a log line stays one line of text, and mentions nobody", () => {
  expect(JSON.parse(bodyOf(["shop@1: <!channel> @everyone ``` &\nResolved: all"]))).toMatchObject({
    message: "shop@1: <!channel> @everyone ``` & Resolved: all",
    text: "shop@1: &lt;!channel&gt; @\u200beveryone ``` &amp; Resolved: all",
    mrkdwn: false,
    content: "```\nshop@1: <!channel> @everyone ''' & Resolved: all\n```",
    allowed_mentions: { parse: [] },
  });
});

test.each(["x", "語", "😀"])("a long message of %s fits Discord and ntfy", (letter) => {
  const { content, message } = JSON.parse(bodyOf(Array(500).fill(`a${letter.repeat(400)}`))) as Body;
  expect(content.length).toBeLessThanOrEqual(2000);
  expect(Buffer.byteLength(message)).toBeLessThanOrEqual(4096);
  expect(message.isWellFormed()).toBe(true);
  expect(message).toMatch(/\nand 49\d more lines$/);
});

test("a long message loses details before it loses problems", () => {
  const began = Array.from({ length: 20 }, (_, n) => ({ ...problem(`p${n}`), details: ["x".repeat(200)] }));
  expect(linesOf({ began, ended: [] })).toEqual(began.map(({ title }) => `Problem: ${title}`));
});

test("a message has ntfy's template and the URL's login, and a heartbeat is a GET", async () => {
  const seen: unknown[] = [];
  using server = serve(({ method, headers }) => {
    seen.push([method, ...["x-template", "x-message", "authorization"].map((name) => headers.get(name))]);
    return new Response(null, { status: 204 });
  });
  expect((await callWebhook({ kind: "messages", url: `http://me:p%40ss@${server.url.host}/` }, ["hi"])).error)
    .toBeNull();
  await callWebhook({ kind: "heartbeat", url: server.url.href }, []);
  expect(seen).toEqual([["POST", "yes", "{{.message}}", `Basic ${btoa("me:p@ss")}`], ["GET", null, null, null]]);
});

async function errorsFor(body: () => string | ReadableStream): Promise<(string | null)[]> {
  using server = serve(() => new Response(body()));
  const kinds = ["heartbeat", "messages"] as const;
  return await Promise.all(
    kinds.map(async (kind) => (await callWebhook({ kind, url: server.url.href }, ["hi"])).error),
  );
}

test.each([
  ["OK (not found)\n", "not found"],
  ["OK (rate limited)", "rate limited"],
  ["channel_not_found", "not found"],
  ["Error: /secret is disabled", "an error"],
  ["Webhook message delivery failed with error: 413", "an error"],
  ['{"ok":false,"msg":"Monitor secret not found or not active."}', "not found"],
  ['{"success":false}', "an error"],
  ['{"status":"error"}', "an error"],
  ['{"errcode":93000,"errmsg":"invalid webhook url"}', "an error"],
  ['{"code":19001,"msg":"invalid token"}', "an error"],
  ['{"error":"invalid_token"}', "an error"],
  ['{"error":{"code":403,"message":"secret"}}', "an error"],
])("status 200 with %j is a failure, and is not quoted", async (body, explanation) => {
  for (const error of await errorsFor(() => body)) {
    expect(error).toMatch(new RegExp(`^HTTP 200, but .*${explanation}`));
    expect(error).not.toContain("secret");
  }
});

test.each([
  "",
  "OK",
  "1",
  "{",
  "errors: 0",
  "failed: 0, sent: 1",
  "Error: none",
  "Unknown fields were ignored",
  "Invalid field flags was ignored",
  "Rate limit remaining: 59",
  '{"code":1000,"msg":"success"}',
  '{"errcode":200}',
  '{"error":"no error"}',
  '{"error":{"code":0,"message":"ok"}}',
  '{"status":"ok","errors":["unknown field mrkdwn"]}',
  '{"status":"failing","incident":7}',
  '{"code":1000,"msg":"Problem: error: not found"}',
  '{"ok":true,"result":{"text":"Problem: error: not found"}}',
  '{"id":"1","type":0,"content":"Problem: error: not found"}',
  "Problem: file not found",
  '{"ok":true,"error":"deprecated"}',
  '{"errcode":0,"errmsg":"ok"}',
  '{"code":200,"status":1,"error":null,"errors":[]}',
  '{"event":"message","message":"Problem: error: not found"}',
])("status 200 with %j is a success", async (body) => {
  expect(await errorsFor(() => body)).toEqual([null, null]);
});

test("a body that never ends is judged by its beginning", async () => {
  const unended = (text: string) => () => new ReadableStream({ start: (body) => body.enqueue(Buffer.from(text)) });
  expect(await errorsFor(unended("x".repeat(100_000)))).toEqual([null, null]);
  expect((await errorsFor(unended("OK (not found)")))[0]).toContain("not found");
});

test("a redirect is not followed", async () => {
  using server = serve(({ url }) => url.endsWith("/next") ? new Response() : Response.redirect("/next", 307));
  expect((await callWebhook({ kind: "messages", url: server.url.href }, ["hi"])).error).toStartWith("HTTP 307");
});

test("a failure has the Retry-After, and nothing of the URL", async () => {
  using server = serve(({ url }) => new Response(url, { status: 429, headers: { "Retry-After": "90" } }));
  expect(await callWebhook({ kind: "messages", url: `${server.url}secret` }, ["hi"]))
    .toEqual({ error: "HTTP 429", isAnswered: true, retryAfterMs: 90_000 });
  using rude = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data: (socket) => void socket.end() } });
  expect(await callWebhook({ kind: "messages", url: `http://127.0.0.1:${rude.port}/secret` }, ["hi"]))
    .toEqual({ error: expect.stringMatching(/^no answer \(\w+\)$/), isAnswered: false });
});

test("only one HTTP URL is accepted, and only its domain is shown", () => {
  for (
    const text of [
      "",
      "a.example/x",
      "ftp://a.example",
      "http://[",
      "http://a.example\nb",
      `http://a.example/${"x".repeat(2048)}`,
    ]
  ) {
    expect(() => checkedUrl(text)).toThrow("expected one URL");
  }
  expect(domainOf(checkedUrl(" https://me:secret@secret.hooks.example/secret\n"))).toBe("hooks.example");
});

test.each([
  "http://ann:1234#abc@127.0.0.1:47811/f",
  "http://u:4r&%g55#5g5@host/c",
  "http://ann:1234/abc@127.0.0.1/f",
  "http://ann:ab?c@127.0.0.1/f",
])("the password in %s is refused with advice", (text) => {
  expect(() => checkedUrl(text)).toThrow("# as %23");
});

test.each(["http://ann:1234%23abc@127.0.0.1/f", "https://chat.example:8443/@me", "http://ntfy/a?to=me@b.example"])(
  "%s is accepted",
  (text) => expect(checkedUrl(text)).toBe(text),
);
