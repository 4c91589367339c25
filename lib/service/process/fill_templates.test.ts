import { expect, test } from "bun:test";
import { templateValue } from "../../base/mod.ts";

const SCRIPT = `
const asked = Promise.withResolvers();
const server = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data: (_, bytes) => asked.resolve(String(bytes)) } });
process.env.DB_PORT = String(server.port);
(await import("./fill_templates.ts")).fillTemplates();
const { redis, s3 } = await import("bun");
void redis.get("key");
const thread = new Worker(URL.createObjectURL(new Blob(["postMessage(process.env.S3_BUCKET)"])));
console.log(JSON.stringify([
  await new Promise((resolve) => thread.onmessage = ({ data }) => resolve(data)),
  String(Bun.spawnSync({ cmd: ["printenv", "S3_BUCKET"] }).stdout),
  await Bun.spawn(["printenv", "S3_BUCKET"]).stdout.text(),
  s3.presign("file"),
  await asked.promise,
]));
process.exit();
`;

test("threads, children and Bun's default clients get the results of templates", async () => {
  const env = {
    PATH: process.env["PATH"],
    WORD: "hush",
    REDIS_URL: templateValue("redis://:${WORD}@127.0.0.1:${DB_PORT}"),
    S3_BUCKET: templateValue("${WORD}"),
    S3_ACCESS_KEY_ID: "id",
    S3_SECRET_ACCESS_KEY: "key",
  };
  const child = Bun.spawn([process.execPath, "-e", SCRIPT], { cwd: import.meta.dir, env });
  expect(await new Response(child.stdout).json()).toEqual(Array(5).fill(expect.stringContaining("hush")));
});
