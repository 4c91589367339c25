/** An application with one network, on one node. `compose/like_podman.story.ts` compares such applications on three. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";
import { type Finished, until } from "../harness/mod.ts";
import { busyboxImage } from "./kit/mod.ts";

/** Serves its instance's name at two ports, and a secret at a port of its own loopback. */
const SERVES_NAME = `echo $CELL_INSTANCE | cut -d@ -f1 >/www/index.html
  httpd -p 7000 -h /www; httpd -p 127.0.0.1:7001 -h /www; exec httpd -f -p 80 -h /www`;
const PROGRAM = `const fetch = (request) => new Response(request.headers.get("x-forwarded-for") ?? "program");
  Bun.serve({ hostname: "127.0.0.1", port: process.env.PORT, fetch });
  const other = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch });
  console.log("undeclared port", other.port);`;

describe.skipIf(lacksTools("bwrap", "busybox", "nsenter"))("in a shared network", () => {
  let machine: NodeMachine;
  let deployed: string;
  const image = (script: string, settings = ""): string =>
    `[cell]\nimage = "oci:${join(machine.folder, "image")}"\nport_variables = false
    command = ${JSON.stringify(["sh", "-c", script])}\n${settings}`;
  const get = (from: string, url: string, ...options: string[]): Promise<Finished> =>
    machine.cell(["exec", from, ...options, "--", "wget", "-qO-", url]);
  const answerTo = async (from: string, url: string, ...options: string[]): Promise<string> => {
    const { stdout, stderr } = await get(from, url, ...options);
    return (stdout + stderr).trim();
  };

  beforeAll(async () => {
    machine = new NodeMachine();
    busyboxImage(join(machine.folder, "image"));
    machine.write("shop/cell.toml", '[app]\nnetwork = "shared"\nprefix = true\nshared = ["db"]');
    machine.write("shop/web/cell.toml", image(SERVES_NAME, 'uses = ["api"]\n[cell.http]'));
    machine.write("shop/api/cell.toml", image(SERVES_NAME, 'networks = ["default", "back"]\naliases = ["my_api"]'));
    machine.write("shop/db/cell.toml", image(SERVES_NAME, 'networks = ["back"]\n[cell.tcp]\nport = 80'));
    machine.write("shop/closed/cell.toml", image(SERVES_NAME, '[cell.access]\nallow = ["api"]'));
    machine.write("shop/program/app.js", PROGRAM);
    machine.write("shop/program/cell.toml", `[cell]\ncommand = ["${process.execPath}", "app.js"]\n[cell.http]`);
    machine.write("shop/typed/cell.toml", '[cell]\nuses = ["web"]\n[cell.http]');
    machine.write(
      "shop/typed/index.ts",
      `export default {
      fetch: () => fetch("http://" + process.env.WEB_HOST + ":" + process.env.WEB_PORT) };`,
    );
    await machine.ok(["up"]);
    await machine.ok(["deploy", "gateway", "--no-tokens", "--http", "0"]);
    deployed = (await machine.ok(["deploy", "shop"])).stderr;
  });
  afterAll(() => machine[Symbol.asyncDispose]());

  test("the deploy reports the site's own status, although the gateway distrusts sockets beside sandboxes", () => {
    expect(deployed).toMatch(/GET http:\/\/shop-web.localhost:\d+\/: 200/);
  });

  test("an image reaches each port of a peer by each name, also one at which it listens itself", async () => {
    const urls = ["api", "api:7000", "MY_API:7000", "web:7000"];
    const answers = await Promise.all(urls.map((url) => answerTo("shop-web", url)));
    expect(answers).toEqual(["shop-api", "shop-api", "shop-api", "shop-web"]);
    expect(await answerTo("shop-api", "db:7000")).toBe("shop-db");
  });

  test("it reaches no other network, no peer's loopback, and no service whose access list lacks it", async () => {
    expect(await answerTo("shop-web", "db")).toContain("bad address");
    for (const url of ["api:7001", "closed"]) expect(await answerTo("shop-web", url)).toContain("reset");
    expect(await answerTo("shop-api", "closed")).toBe("shop-closed");
  });

  test("it reaches a program with unchanged bytes, but only at its declared port", async () => {
    expect(await answerTo("shop-web", "program")).toBe("program");
    const [, port] = /undeclared port (\d+)/.exec((await machine.ok(["logs", "shop-program"])).stdout)!;
    expect(await answerTo("shop-web", `program:${port}`)).toContain("reset");
  });

  test("a TypeScript site is a peer too, and reaches others through uses", async () => {
    expect(await answerTo("shop-api", "typed")).toBe("shop-web");
  });

  test("a service of another application reaches only the declared port", async () => {
    machine.write("other/cell.toml", '[app]\nnetwork = "shared"');
    machine.write("other/web/cell.toml", image("sleep 600", 'uses = ["shop-db"]'));
    await machine.ok(["deploy", "other"]);
    expect(await answerTo("web", "api")).toContain("bad address");
    expect(await answerTo("web", "shop-db")).toBe("shop-db");
    expect((await get("web", "shop-db:7000")).exit).toBe(1);
  });

  test("a stage has its own peers, and those that it shares with production", async () => {
    await machine.ok(["deploy", "shop", "--stage", "test"]);
    expect(await answerTo("shop-web", "api:7000", "--stage", "test")).toBe("shop-api--test");
    expect(await answerTo("shop-api", "db:7000", "--stage", "test")).toBe("shop-db");
    await machine.ok(["rm", "./shop", "--stage", "test"]);
  });

  test("a caller that waits for a port gets its answer from a peer that opens the port late", async () => {
    const waits = "until nc late 9100 -e true; do sleep 1; done; echo $(wget -qO- late:9100); exec sleep 600";
    machine.write("pair/cell.toml", '[app]\nnetwork = "shared"');
    machine.write(
      "pair/late/cell.toml",
      image("until [ -e /tmp/go ]; do sleep 0.1; done; exec httpd -f -p 9100 -h /www"),
    );
    machine.write("pair/early/cell.toml", image(waits, 'uses = ["late"]'));
    await machine.ok(["deploy", "pair"]);
    await machine.ok(["exec", "late", "--", "touch", "/tmp/go"]);
    await until(async () => (await machine.ok(["logs", "early"])).stdout.includes("early@1 hello"), "the answer");
  });

  test("a release that does not listen cannot replace one that peers use", async () => {
    machine.write("pair/late/cell.toml", image("exec httpd -f -p 127.0.0.1:9100 -h /www", 'start_timeout = "3s"'));
    expect(await machine.cell(["deploy", "pair"])).toMatchObject({
      exit: 1,
      stderr: expect.stringContaining("listens at no port"),
    });
    expect(await answerTo("early", "late:9100")).toBe("hello");
  });

  test("a health command that never passes fails a deploy, but not the restart of a release that has passed it", async () => {
    const settings =
      'start_timeout = "8s"\nvolumes = ["/data"]\n[cell.health]\ncommand = ["test", "!", "-e", "/data/broken"]';
    machine.write("checked/cell.toml", "[app]");
    machine.write("checked/never/cell.toml", image("touch /data/broken; exec sleep 600", settings));
    expect((await machine.cell(["deploy", "checked"])).stderr).toContain("[cell.health] test exited with code 1");
    machine.write("proven/cell.toml", "[app]");
    machine.write("proven/once/cell.toml", image("exec sleep 600", settings));
    await machine.ok(["deploy", "proven"]);
    await machine.ok(["exec", "once", "--", "touch", "/data/broken"]);
    await machine.cell(["exec", "once", "--", "kill", "-9", "2"]);
    let health = "";
    await until(async () => {
      health = (await machine.cell(["health", "--all"])).stdout;
      return /once@\d is unavailable, and runs on/.test(health);
    }, () => `its start, with this health: ${health}`);
  });

  test("a site without a port gets the one that answers HTTP, and the deploy asks if there are two", async () => {
    const silent = "nc -ll -p 22 -e echo SSH-2.0 &";
    machine.write("one/cell.toml", image(`${silent} exec httpd -f -p 3000 -h /www`, "[cell.http]"));
    machine.write("two/cell.toml", image("httpd -p 3001 -h /www; exec httpd -f -p 3000 -h /www", "[cell.http]"));
    const [, two] = await Promise.all([machine.ok(["deploy", "one"]), machine.cell(["deploy", "two"])]);
    expect((await machine.ok(["logs", "one"])).stdout).toContain("the image listens at 3000");
    expect(two).toMatchObject({ exit: 1, stderr: expect.stringContaining("answers HTTP at the ports 3000 and 3001") });
  });

  test("a health command sees the program's files and processes, and its later failure restarts nothing", async () => {
    const check = JSON.stringify(["sh", "-c", "pidof httpd && cat /tmp/ready"]);
    const health = `[cell.health]\ncommand = ${check}\ninterval = "1s"\nretries = 1`;
    machine.write("slow/cell.toml", image("(sleep 2; touch /tmp/ready) & exec httpd -f", `[cell.http]\n${health}`));
    await machine.ok(["deploy", "slow"]);
    await machine.ok(["exec", "slow", "--", "rm", "/tmp/ready"]);
    const findings = async (): Promise<string> => (await machine.cell(["health"])).stdout;
    await until(async () => /slow@1 is unavailable, and runs on: .*\/tmp\/ready/.test(await findings()), "the finding");
    await machine.ok(["exec", "slow", "--", "touch", "/tmp/ready"]);
    await until(async () => !(await findings()).includes("slow@1"), "the end of the finding");
  });
});
