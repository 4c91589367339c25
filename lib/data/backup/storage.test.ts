import { expect, test } from "bun:test";
import { existsSync, mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { eachInHome, rejection } from "../../base/testing/mod.ts";
import { FolderStorage } from "./folder_storage.ts";
import { addressingsOf } from "./s3_addressing.ts";
import { S3Storage } from "./s3_storage.ts";
import { MemoryStorage } from "./testing/memory_storage.ts";
import { expectStorageContract } from "./testing/storage_contract.ts";

let root: string;
eachInHome((folder) => root = folder);

test("a folder is a storage", () => expectStorageContract(new FolderStorage(root)));
test("the tests' memory is a storage", () => expectStorageContract(new MemoryStorage()));

test("a missing folder is not made, and does not pass for an empty one", async () => {
  const storage = new FolderStorage(join(root, "usb"));
  await expect(storage.put("a/b", new Uint8Array(1))).rejects.toThrow("Mount its disk");
  await expect(Array.fromAsync(storage.list("a"))).rejects.toThrow("Mount its disk");
  expect(existsSync(join(root, "usb"))).toBe(false);
});

test("the advice for a missing folder makes that folder, whatever its name", async () => {
  const storage = new FolderStorage(join(root, "Ann's Disk/$cell"));
  const { message } = await rejection(storage.get("a/b"));
  Bun.spawnSync(["sh", "-c", message.slice(message.indexOf("mkdir"))], { cwd: root });
  expect(await storage.get("a/b")).toBeUndefined();
});

test("a folder in the home is refused, also through a link", async () => {
  mkdirSync(join(root, "home/backup"), { recursive: true });
  symlinkSync("home/backup", join(root, "link"));
  await expect(new FolderStorage(join(root, "link")).get("a/b")).rejects.toThrow("in Cell's home");
});

test("a wrong endpoint is named as the cause", async () => {
  using server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: () => new Response("<Error><Code>NoSuchKey</Code><Message>no key</Message></Error>", { status: 404 }),
  });
  const list = async (S3_ENDPOINT: string): Promise<unknown> =>
    await Array.fromAsync(
      new S3Storage("s3://bucket", { S3_ENDPOINT, S3_ACCESS_KEY_ID: "a", S3_SECRET_ACCESS_KEY: "b" }).list("a"),
    );
  const host = `127.0.0.1:${server.port}`;
  const outcomes = await Promise.all(
    [host, `http://${host}/bucket`, `"http://${host}"`].map((endpoint) => list(endpoint).catch(String)),
  );
  expect(outcomes).toEqual([
    expect.stringContaining("begin S3_ENDPOINT with http://"),
    expect.stringContaining("S3_ENDPOINT must not have the bucket in its path"),
    expect.stringContaining("its endpoint is no URL"),
  ]);
});

test.each([
  ["https://s3.eu-west-3.amazonaws.com", "shop", ["host https://shop.s3.eu-west-3.amazonaws.com"]],
  ["https://s3.eu-west-3.amazonaws.com", "my.shop", ["path https://s3.eu-west-3.amazonaws.com"]],
  ["https://shop.example.com", "shop", ["path https://shop.example.com", "host https://shop.example.com"]],
  ["example.com:9000", "shop", ["path example.com:9000", "host https://shop.example.com:9000"]],
  ["https://example.com/s3", "shop", ["path https://example.com/s3"]],
  ["http://127.0.0.1:9000", "shop", ["path http://127.0.0.1:9000"]],
  ["http://[::1]:9000", "shop", ["path http://[::1]:9000"]],
])("%s may have the bucket %s in the path or in the host", (endpoint, bucket, expected) => {
  const ways = addressingsOf(endpoint, bucket);
  expect(ways.map((way) => `${way.virtualHostedStyle ? "host" : "path"} ${way.endpoint}`)).toEqual(expected);
});

test("without a whole set of credentials there is no client", () => {
  expect(() => new S3Storage("s3://bucket", { S3_ACCESS_KEY_ID: "a", AWS_SECRET_ACCESS_KEY: "b" })).toThrow(
    "no credentials",
  );
});

test("an upload has the signed checksum that Object Lock needs, and a wrong region is named", async () => {
  using server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch({ headers }) {
      const refusal = (status: number, code: string): Response =>
        new Response(`<Error><Code>${code}</Code></Error>`, {
          status,
          headers: { "x-amz-bucket-region": "eu-west-3" },
        });
      if (!headers.get("authorization")?.includes("/eu-west-3/")) return refusal(301, "PermanentRedirect");
      const hasChecksum = headers.get("content-md5") === "kAFQmDzST7DWlj99KOF/cg==" &&
        headers.get("authorization")!.includes("content-md5;");
      return hasChecksum ? new Response() : refusal(403, "AccessDenied");
    },
  });
  const variables = { S3_ENDPOINT: server.url.origin, S3_ACCESS_KEY_ID: "a", S3_SECRET_ACCESS_KEY: "b" };
  const storage = (S3_REGION?: string): S3Storage => new S3Storage("s3://bucket", { ...variables, S3_REGION });
  await storage("eu-west-3").put("a", Buffer.from("abc"));
  await expect(storage("eu-west-3").put("a", Buffer.from("other"))).rejects.toThrow("S3 fails with AccessDenied");
  await expect(Array.fromAsync(storage().list("a"))).rejects.toThrow("Set S3_REGION to eu-west-3");
});
