import { expect, test } from "bun:test";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { MIB } from "../../base/mod.ts";
import { eachInFolder } from "../../base/testing/mod.ts";
import { httpFixtures } from "./testing/served_http.ts";

const { serve } = httpFixtures();
const SCRIPT = "console.log(1);\n".repeat(100);
let site: string;

function write(name: string, content: string | Uint8Array): void {
  mkdirSync(dirname(join(site, name)), { recursive: true });
  writeFileSync(join(site, name), content);
}

eachInFolder((folder) => {
  site = join(folder, "site");
  for (const name of ["index.html", "docs/index.html", "é a.txt", ".env", ".well-known/a", "../secret", "cell.toml"]) {
    write(name, name);
  }
  write("app.js", SCRIPT);
  write("app.3f2a9c1b.js", SCRIPT);
});

test("files are served below the prefix, with their types and index.html", async () => {
  const web = serve(undefined, { path: "/in" }, site);
  const texts = await Promise.all(
    ["/", "/docs/?a", "/%C3%A9%20a.txt", "/.well-known/a"].map((path) => web.get(`/in${path}`)),
  );
  expect(texts.map(({ text }) => text)).toEqual(["index.html", "docs/index.html", "é a.txt", ".well-known/a"]);
  expect(texts[0]!.headers.get("content-type")).toBe("text/html;charset=utf-8");
  expect((await web.get("/in/docs?a")).headers.get("location")).toBe("/in/docs/?a");
  expect((await web.get("/in")).headers.get("location")).toBe("/in/");
  expect((await web.get("/app.js")).status).toBe(404);
  expect((await web.post("/in/app.js", "")).status).toBe(405);
  const head = await web.head("/in/app.js");
  expect([head.text, head.headers.get("content-length")]).toEqual(["", `${SCRIPT.length}`]);
});

test("no path leaves the folder or shows a dot file", async () => {
  symlinkSync("../secret", join(site, "out"));
  symlinkSync("..", join(site, "up"));
  symlinkSync(".env", join(site, "env"));
  const web = serve(undefined, {}, site);
  const paths =
    "/../secret /%2e%2e/secret /docs%2f..%2f..%2fsecret /out /up/secret /env /.env /%2eenv /cell.toml //docs /% /a%00 /app.js/";
  for (const path of paths.split(" ")) expect([path, (await web.get(path)).status]).toEqual([path, 404]);
});

test("a download is not resumed with a piece of another file", async () => {
  const web = serve(undefined, {}, site);
  const etag = (await web.get("/app.js")).headers.get("etag")!;
  const date = "Thu, 01 Jan 2015 00:00:00 GMT";
  const cases: [number, ...string[]][] = [
    [206, "if-match", `"a", ${etag}`, "if-unmodified-since", date],
    [206, "if-match", "*"],
    [412, "if-match", '"earlier"', "if-none-match", etag],
    [412, "if-match", `W/${etag}`],
    [200, "if-unmodified-since", date],
    [200, "if-range", date],
  ];
  for (const [status, ...headers] of cases) {
    expect([headers, (await web.get("/app.js", "range", "bytes=9-", ...headers)).status]).toEqual([headers, status]);
  }
});

test("an ETag follows the content, and a known one gets 304", async () => {
  const web = serve(undefined, {}, site);
  const plain = (await web.get("/app.js")).headers;
  const hashed = (await web.get("/app.3f2a9c1b.js")).headers;
  const etag = plain.get("etag")!;
  expect(hashed.get("etag")).toBe(etag);
  expect([plain, hashed].map((one) => one.get("cache-control"))).toEqual(["no-cache", "max-age=31536000, immutable"]);
  expect(await web.get("/app.js", "if-none-match", `"a", W/${etag}`)).toMatchObject({ status: 304, text: "" });
  write("app.js", "new");
  expect(await web.get("/app.js", "if-none-match", etag)).toMatchObject({ status: 200, text: "new" });
});

test.each([
  ["gzip, br, zstd", "br", brotliDecompressSync],
  ["br;q=0, zstd", "zstd", Bun.zstdDecompressSync],
  ["gzip, *;q=0.1", "gzip", Bun.gunzipSync],
  ["identity", null, (bytes: Uint8Array) => bytes],
])("Accept-Encoding %s gets %s", async (accepted, encoding, decode) => {
  const { headers, bytes } = await serve(undefined, {}, site).get("/app.js", "accept-encoding", accepted);
  expect([headers.get("content-encoding"), headers.get("vary")]).toEqual([encoding, "Accept-Encoding"]);
  expect(Buffer.from(decode(new Uint8Array(bytes))).toString()).toBe(SCRIPT);
});

test.each([100, 8 * MIB + 2])("a file of %d bytes has ranges", async (size) => {
  write("digits", Buffer.alloc(size, "0123456789"));
  const web = serve(undefined, {}, site);
  expect(await web.get("/digits", "range", "bytes=2-4")).toMatchObject({ status: 206, text: "234" });
  expect((await web.get("/digits", "range", "bytes=-2")).headers.get("content-range")).toBe(
    `bytes ${size - 2}-${size - 1}/${size}`,
  );
  expect((await web.get("/digits", "range", `bytes=${size}-`)).status).toBe(416);
  expect((await web.get("/digits", "range", "bytes=2-4", "if-range", '"old"')).bytes.length).toBe(size);
});

test("spa answers other paths with index.html, and with a program only its 404 for a page", async () => {
  expect((await serve(undefined, { spa: true }, site).get("/a/b")).text).toBe("index.html");
  const large = "a".repeat(1_000_000);
  const fetch = ({ url }: Request) => url.endsWith("/api") ? new Response(large) : new Response("no", { status: 404 });
  const web = serve({ exported: { fetch } }, { spa: true }, site);
  expect(await web.get("/a/b", "accept", "text/html,*/*")).toMatchObject({ status: 200, text: "index.html" });
  expect(await web.get("/a/b", "accept", "*/*")).toMatchObject({ status: 404, text: "no" });
  expect((await web.get("/api", "accept", "text/html")).text).toBe(large);
});

test("spa answers a missing script, style or image with 404, and a page with a dot in its name with index.html", async () => {
  const web = serve(undefined, { spa: true }, site);
  const statusOf = async (path: string, accept = "*/*") => (await web.get(path, "accept", accept)).status;
  for (const path of ["/assets/old-Ab3dEf9h.js", "/old.css?v=2", "/logo.PNG"]) expect(await statusOf(path)).toBe(404);
  for (const path of ["/users/john.doe", "/search?q=a.js"]) expect(await statusOf(path)).toBe(200);
  expect(await statusOf("/projects/three.js", "text/html,*/*")).toBe(200);
});

test("a file does not pass the health check for a program that is down", async () => {
  expect(await serve({ port: 1 }, {}, site).http.check(new AbortController().signal)).toContain("no connection");
});

test("a site of files answers /about with about.html, unless a file or a folder's index has that path", async () => {
  for (const name of ["about.html", "docs.html", "blog.html", "blog/v1.2.html", ".private.html"]) write(name, name);
  const web = serve(undefined, { path: "/in" }, site);
  const answers = await Promise.all(["/about?a", "/blog", "/blog/v1.2"].map((path) => web.get(`/in${path}`)));
  expect(answers.map(({ text }) => text)).toEqual(["about.html", "blog.html", "blog/v1.2.html"]);
  expect(answers[0]!.headers.get("content-type")).toBe("text/html;charset=utf-8");
  expect((await web.get("/in/docs")).status).toBe(301);
  for (const path of ["/in/about/", "/in/.private"]) expect((await web.get(path)).status).toBe(404);
});

test("a site of files answers other paths with its 404.html and that status, whatever the conditions", async () => {
  write("404.html", "lost");
  const web = serve(undefined, {}, site);
  const etag = (await web.get("/404.html")).headers.get("etag")!;
  for (const headers of [[], ["if-none-match", etag], ["range", "bytes=1-2"]]) {
    const answer = await web.get("/a/b", ...headers);
    expect(answer).toMatchObject({ status: 404, text: "lost" });
    expect([answer.headers.get("content-type"), answer.headers.get("etag")]).toEqual(["text/html;charset=utf-8", null]);
  }
  expect(await web.head("/a/b")).toMatchObject({ status: 404, text: "" });
});

test("about.html and 404.html take no path from a program or from spa", async () => {
  for (const name of ["about.html", "404.html"]) write(name, name);
  const fetch = () => new Response("program", { status: 404 });
  expect((await serve({ exported: { fetch } }, {}, site).get("/about")).text).toBe("program");
  expect((await serve(undefined, { spa: true }, site).get("/about")).text).toBe("index.html");
});

test.each([
  ["notes.md", "text/markdown;charset=utf-8"],
  ["prices.csv", "text/csv;charset=utf-8"],
  ["logo.PNG", "image/png"],
  [".well-known/apple-app-site-association", "application/json;charset=utf-8"],
])("%s has the type %s", async (name, type) => {
  write(name, "ä");
  expect((await serve(undefined, {}, site).get(`/${name}`)).headers.get("content-type")).toBe(type);
});
