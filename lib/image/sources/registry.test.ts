import { afterEach, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { eachInHome, rejection } from "../../base/testing/mod.ts";
import { DOCUMENT_BYTES_MAX, parseImageReference, type RegistryReference } from "../format/mod.ts";
import { blobFile, MockRegistry, writeLayout } from "../testing/mod.ts";
import { collectDocument } from "./image_source.ts";
import { type ImageSource, openRegistry } from "./mod.ts";
import { referredUrl } from "./registry_http.ts";

const BASIC = `Basic ${btoa("ann:a:b")}`;
let folder: string;
let digest: string;
let registry: MockRegistry;
let source: ImageSource;
eachInHome((path) => {
  digest = writeLayout(folder = path, { layers: [] });
  registry = new MockRegistry(folder);
  source = openRegistry(parseImageReference(registry.reference) as RegistryReference, "ann:a:b");
});
afterEach(() => registry[Symbol.dispose]());

const answer = (status: number, headers: Record<string, string> = {}): Response =>
  new Response("", { status, headers });
const read = (offset: number): Promise<Uint8Array> =>
  collectDocument(source.blobs.read(digest, offset, new AbortController().signal), "the blob");

test("a tag is resolved by HEAD, and by GET where that fails", async () => {
  expect([await source.resolve(), registry.requests]).toEqual([digest, ["HEAD /v2/team/app/manifests/latest"]]);
  registry.intercept = ({ method }) => method === "HEAD" ? answer(405) : undefined;
  expect(await source.resolve()).toBe(digest);
});

test("a token is reused until the registry refuses it", async () => {
  const logins: unknown[] = [];
  const challenge = `Basic realm="a, b", bearer Realm="${registry.origin}/token?x=1", service=hub,scope="other:a,b"`;
  for (const token of ["first", "first", "second"]) {
    registry.intercept = ({ headers }, { pathname, search }) => {
      if (headers.get("authorization") === `Bearer ${token}`) return undefined;
      if (pathname !== "/token") return answer(401, { "www-authenticate": challenge });
      logins.push([headers.get("authorization"), decodeURIComponent(search)]);
      return Response.json({ access_token: token });
    };
    expect(await source.resolve()).toBe(digest);
  }
  expect(logins).toEqual(Array(2).fill([BASIC, "?x=1&service=hub&scope=other:a,b"]));
});

test("a blob store gets the range, but no login even if it asks", async () => {
  using store = new MockRegistry(folder);
  registry.intercept = ({ headers }) =>
    headers.get("authorization") === BASIC
      ? answer(307, { location: `${store.origin}/${digest}` })
      : answer(401, { "www-authenticate": "Basic" });
  expect(await read(5)).toEqual(readFileSync(blobFile(folder, digest)).subarray(5));
  store.intercept = ({ headers }) =>
    new Response(`${headers.get("range")} ${headers.has("authorization")}`, {
      status: 206,
      headers: { "content-range": "bytes 5-18/19" },
    });
  expect(String(await read(5))).toBe("bytes=5- false");
  store.intercept = ({ headers }, { pathname, searchParams }) => {
    if (pathname === "/token") {
      return Response.json({ token: `${headers.has("authorization")} ${searchParams.get("scope")}` });
    }
    const token = headers.get("authorization");
    return token === null ? answer(401, { "www-authenticate": 'Bearer realm="/token"' }) : new Response(token);
  };
  expect(String(await read(0))).toBe("Bearer false repository:team/app:pull");
});

test("429 and 503 are retried, unless the wait is long", async () => {
  const statuses = [429, 503];
  registry.intercept = () => statuses.length > 0 ? answer(statuses.shift()!, { "retry-after": "0" }) : undefined;
  expect(await source.resolve()).toBe(digest);
  registry.intercept = () => answer(429, { "retry-after": "21600" });
  expect((await rejection(source.resolve())).message).toContain("try again in 21600 s");
});

test("redirects and manifests are bounded", async () => {
  registry.intercept = () => answer(302, { location: "/again" });
  expect((await rejection(source.resolve())).message).toContain("redirects more than");
  registry.intercept = () => new Response(new Uint8Array(DOCUMENT_BYTES_MAX + 1));
  expect((await rejection(source.resolve())).message).toContain("exceeds the limit");
});

test("a server may refer to plain HTTP only from loopback to loopback", () => {
  const remote = new URL("https://registry.test");
  const local = new URL(registry.origin);
  expect(referredUrl("//blobs.test/a?b=%2F", remote).href).toBe("https://blobs.test/a?b=%2F");
  expect(() => referredUrl(registry.origin, remote)).toThrow("loopback");
  for (const url of ["http://blobs.test", "http://127.0.0.1.test", `file://${folder}`]) {
    expect(() => referredUrl(url, local)).toThrow("only HTTPS");
  }
});

test.each([400, 403, 501])("a download continues although its range gets the status %d", async (status) => {
  await source.resolve();
  registry.intercept = ({ headers }) => headers.has("range") ? answer(status) : undefined;
  expect(await read(5)).toEqual(readFileSync(blobFile(folder, digest)).subarray(5));
});
