import { expect, test } from "bun:test";
import { type ClusterNode, HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";

/** Has the default ports of an agent until its stdin ends. */
const SQUATTER = `await Bun.udpSocket({ hostname: "0.0.0.0", port: 9044 });
Bun.listen({ hostname: "0.0.0.0", port: 9043, socket: { data() {} } });
console.log("listening");
await Bun.stdin.text();
process.exit();`;

test.skipIf(whyNoHomeStage() !== undefined)("a board finds a VPS whose ports were taken during its boot", async () => {
  await using stage = await HomeStage.start({ nodes: { vps: {}, ann: {} } });
  const [vps, ann] = stage.cluster.nodes as [ClusterNode, ClusterNode];
  await ann.deploy("echo", "export const echo = (text: string) => text;");
  const isRelayed = async () => (await vps.discover("echo"))[0]?.endpoints.some((one) => one.includes("/")) === true;
  await until(isRelayed, "the VPS to know that the board is behind a router");
  await stage.shutDown("vps");
  stage.network.switchOn("vps");
  const enter = ["nsenter", `--net=${stage.network.namespacePath("vps")}`];
  await using squatter = Bun.spawn([...enter, process.execPath, "-e", SQUATTER], { stdin: "pipe" });
  await squatter.stdout.getReader().read();
  expect((await vps.cell(["up"])).stderr).toContain("9043");
  await squatter.stdin.end();
  await until(isRelayed, "the board to be back");
  expect(await vps.call<string>("echo", "echo", "hi")).toBe("hi");
});
