import { expect, test } from "bun:test";
import { MIB, MINUTE } from "../../lib/base/mod.ts";
import { HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";

const SITE = `const pull = async (body) => (await Bun.sleep(20), body.enqueue(new Uint8Array(65536)));
export default { fetch: ({ url }: Request): Response =>
  new Response(url.endsWith("/ready") ? "ready" : new ReadableStream({ pull })) };`;

test.skipIf(whyNoHomeStage() !== undefined)(
  "a download from a board goes on when the router gets a new address",
  async () => {
    await using stage = await HomeStage.start({ rttMs: 20, nodes: { vps: { network: [] }, ann: { network: [] } } });
    const vps = stage.node("vps");
    const ann = stage.node("ann");
    await vps.ok(["deploy", "gateway", "--no-tokens"]);
    ann.write("site/index.ts", SITE);
    ann.write("site/cell.toml", "[cell.http]");
    await ann.ok(["deploy", "./site"]);
    const onVps = ["nsenter", `--net=${stage.network.namespacePath("vps")}`];
    const get = (path: string): Bun.Subprocess<"ignore", "pipe", "inherit"> =>
      Bun.spawn([...onVps, "curl", "-sS", "--noproxy", "*", "-HHost: site", `http://127.0.0.1:8080${path}`]);
    await until(async () => await get("/ready").stdout.text() === "ready", "the gateway to reach the site");
    await using curl = get("/");
    const body = curl.stdout.getReader();
    const receive = async (bytes: number): Promise<void> => {
      while (bytes > 0) bytes -= ((await body.read()).value ?? expect.unreachable("the download has ended")).length;
    };
    await receive(8 * MIB);
    stage.network.changePublicAddress();
    await receive(8 * MIB);
    expect(curl.exitCode).toBeNull();
  },
  4 * MINUTE,
);
