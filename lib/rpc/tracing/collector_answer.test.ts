import { expect, test } from "bun:test";
import { readCollectorAnswer } from "./collector_answer.ts";

test("a reason that repeats the URL or the password shows neither key", async () => {
  await using collector = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: ({ url }) => new Response(`no route ${new URL(url).search} for ann:swordfish`, { status: 404 }),
  });
  const sent = new Headers({ Authorization: `Basic ${btoa("ann:swordfish")}` });
  const { reason } = await readCollectorAnswer(await fetch(`${collector.url}?api_key=open%2Bsesame`), sent);
  expect(reason).toBe("no route ?api_key=... for ann:...");
});
