import { expect, test } from "bun:test";
import { DRAIN_GRACE_MS } from "../../lib/base/mod.ts";
import { Machine } from "../harness/mod.ts";

/** Something that keeps a process alive for ever. */
const OPEN = `setInterval(() => {}, 1000);`;

interface Case {
  readonly code: string;
  readonly signal?: "SIGINT";
  readonly exit?: number;
  readonly says?: string;
  readonly warns?: string;
}

const CASES: { readonly [what: string]: Case } = {
  "an asynchronous handler is waited for, whatever else is open": {
    code: `${OPEN} process.on("SIGTERM", async () => { await Bun.sleep(200); console.log("closed"); });`,
    says: "closed\n",
  },
  "several handlers are waited for, and one that was taken back is not called": {
    code: `${OPEN}
      const never = () => console.log("never");
      process.on("SIGTERM", never).off("SIGTERM", never);
      process.on("SIGTERM", async () => { await Bun.sleep(50); console.log("one"); });
      process.once("SIGTERM", async () => { await Bun.sleep(200); console.log("two"); });`,
    says: "one\ntwo\n",
  },
  "a handler that calls back later ends the process itself": {
    code: `${OPEN}
      process.on("SIGTERM", () => { setTimeout(() => { console.log("called back"); process.exit(7); }, 200); });`,
    exit: 7,
    says: "called back\n",
  },
  "a handler that leaves nothing open ends the process, after beforeExit": {
    code: `const timer = setInterval(() => {}, 1000);
      process.on("SIGTERM", () => clearInterval(timer));
      process.on("beforeExit", () => console.log("before the exit"));`,
    says: "before the exit\n",
  },
  "a handler that rejects is told of, and the exit code says it": {
    code: `${OPEN} process.on("SIGTERM", async () => { await 1; throw new Error("the pool is gone"); });`,
    exit: 1,
    warns: "SIGTERM handler failed: Error: the pool is gone",
  },
  "a handler that never comes to an end has the time of a drain": {
    code: `process.on("SIGTERM", () => new Promise(() => {}));`,
    warns: "took too long",
  },
  "a promise of one handler is waited for, although another one returns none": {
    code: `${OPEN}
      process.on("SIGTERM", () => console.log("bye"));
      process.on("SIGTERM", async () => { await Bun.sleep(1500); console.log("closed"); });`,
    says: "bye\nclosed\n",
  },
  "a promise of another library's is waited for, too": {
    code: `${OPEN}
      process.on("SIGTERM", () => ({ then: (done) => setTimeout(() => { console.log("closed"); done(); }, 1500) }));`,
    says: "closed\n",
  },
  "Ctrl-C calls the handlers of SIGINT": {
    code: `${OPEN} process.on("SIGINT", async () => { await Bun.sleep(200); console.log("interrupted"); });`,
    signal: "SIGINT",
    says: "interrupted\n",
  },
};

for (const [what, { code, signal = "SIGTERM", exit = 0, says = "", warns = "" }] of Object.entries(CASES)) {
  test.concurrent(what, async () => {
    await using machine = new Machine();
    const service = await machine.serve("pool.ts", `${code}\nexport function use(): void {}`);
    service.signal(signal);
    expect(await service.exited()).toBe(exit);
    expect(service.stdout).toBe(says);
    expect(service.stderr).toContain(warns);
  });
}

test.concurrent("a handler that returns no promise holds the end up for a second, not for the time of a drain", async () => {
  await using machine = new Machine();
  const code = `${OPEN} process.on("SIGTERM", () => console.log("bye"));\nexport function use(): void {}`;
  const service = await machine.serve("pool.ts", code);
  const askedAt = performance.now();
  service.signal("SIGTERM");
  expect(await service.exited()).toBe(0);
  expect(performance.now() - askedAt).toBeLessThan(DRAIN_GRACE_MS / 2);
  expect(service.stdout).toBe("bye\n");
  expect(service.stderr).toContain("returns a promise");
});

test.concurrent("what a handler closes can be used by the calls in flight", async () => {
  await using machine = new Machine();
  const code = `let isOpen = true;
    process.on("SIGTERM", async () => { isOpen = false; console.log("closed"); });
    export async function query(): Promise<string> {
      console.log("begun");
      await Bun.sleep(500);
      if (!isOpen) throw new Error("the pool is closed");
      return "a row";
    }`;
  const service = await machine.serve("rows.ts", code);
  const call = machine.cell(["call", "rows", "query"]);
  await service.until(() => service.stdout.includes("begun"), "the call to begin");
  service.signal("SIGTERM");
  expect((await call).stdout).toBe('"a row"\n');
  expect(await service.exited()).toBe(0);
  expect(service.stdout).toBe("begun\nclosed\n");
});

test.concurrent("a handler has its time, although a call took all of the drain", async () => {
  await using machine = new Machine();
  const code = `process.on("SIGTERM", async () => { await Bun.sleep(200); console.log("closed"); });
    export function hang(): Promise<void> { console.log("begun"); return new Promise(() => {}); }`;
  const service = await machine.serve("stuck.ts", code);
  const call = machine.cell(["call", "stuck", "hang"]);
  await service.until(() => service.stdout.includes("begun"), "the call to begin");
  service.signal("SIGTERM");
  expect(await service.exited()).toBe(0);
  expect(service.stdout).toBe("begun\nclosed\n");
  expect((await call).exit).toBe(1);
});

test.concurrent("a handler that exits does not cut off a call in flight", async () => {
  await using machine = new Machine();
  const code = `process.on("SIGTERM", () => process.exit(3));
    export async function nap(): Promise<string> { console.log("begun"); await Bun.sleep(500); return "slept"; }`;
  const service = await machine.serve("bed.ts", code);
  const call = machine.cell(["call", "bed", "nap"]);
  await service.until(() => service.stdout.includes("begun"), "the call to begin");
  service.signal("SIGTERM");
  expect((await call).stdout).toBe('"slept"\n');
  expect(await service.exited()).toBe(3);
});

/** Most programs for Node end in one of these ways. */
const CLOSING = {
  "calls back": `() => { server.close(() => process.exit(0)); }`,
  "returns nothing": `() => { server.close(); }`,
  "returns another promise": `async () => { server.close(); }`,
};

for (const [what, handler] of Object.entries(CLOSING)) {
  test.concurrent(`an HTTP server answers its last request, although the handler that closes it ${what}`, async () => {
    await using machine = new Machine();
    const code = `import { createServer } from "node:http";
      const server = createServer((_request, response) => {
        console.log("begun");
        setTimeout(() => response.end("a page"), 1500);
      }).listen(0, "127.0.0.1");
      process.on("SIGTERM", ${handler});
      export function port(): number { return server.address().port; }`;
    const service = await machine.serve("pages.ts", code);
    const port = (await machine.cell(["call", "pages", "port"])).stdout.trim();
    const page = fetch(`http://127.0.0.1:${port}/`);
    await service.until(() => service.stdout.includes("begun"), "the request to begin");
    service.signal("SIGTERM");
    expect(await (await page).text()).toBe("a page");
    const answeredAt = performance.now();
    expect(await service.exited()).toBe(0);
    expect(performance.now() - answeredAt).toBeLessThan(DRAIN_GRACE_MS / 2);
  });
}
