/** A deployed gateway keeps `--tokens` until it is turned off, and nothing takes an option away in silence. */
import { expect, setDefaultTimeout, test } from "bun:test";
import { TestCluster } from "../harness/mod.ts";

setDefaultTimeout(180_000);

const DEPLOY = ["deploy", "gateway", "--observe", "0", "--http", "0", "--consul", "false", "--dns", "false"];
const OPENS = "warning: gateway loses --tokens";
const KEEPS = "gateway keeps --tokens of the release before. --no-tokens turns it off";
const TARGETS = [["node", []], ["spread", ["--spread", "node", "-i", "1"]], ["kept", ["--keep", "1"]]] as const;

test.concurrent.each(TARGETS)("a gateway on the target %s is never opened in silence", async (target, flags) => {
  await using cluster = await TestCluster.start({ pi: {} });
  const node = cluster.node("pi");
  const deploy = async (...options: string[]) => (await node.ok([...DEPLOY, ...flags, ...options])).stderr;
  const isOpen = async (): Promise<boolean> => {
    const { http } = await node.call<{ http: string }>("gateway", "status");
    return (await fetch(`http://${http}/openapi.json`, { method: "HEAD" })).status !== 401;
  };
  await deploy("--env", "GATEWAY_TOKENS=yes", "--hosts", "example.test");

  const partial = await deploy("--origins", "http://127.0.0.1:8000");
  expect(await isOpen()).toBe(false);
  expect(partial).toContain(KEEPS);
  expect(partial).toContain("warning: gateway loses options: --hosts.");
  expect(partial).not.toContain("GATEWAY_");
  expect(partial).not.toContain(OPENS);

  expect(await deploy("--no-tokens")).toContain(OPENS);
  expect(await isOpen()).toBe(true);
  const open = await deploy();
  expect(await isOpen()).toBe(false);
  expect(open).toContain("gateway loses options: --no-tokens.");
  expect(await deploy("--no-tokens", "--dry-run")).not.toContain("adds --tokens");
  expect(open).not.toContain(KEEPS);

  for (const options of [[], ["--tokens"]]) {
    expect(await deploy("--no-tokens")).toContain(OPENS);
    await deploy(...options);
    const { stderr } = await node.cell(["rollback", "gateway", "--yes"]);
    expect(stderr).toContain(target === "kept" ? "the earlier release lacks --tokens" : "keeps asking for tokens");
    expect(await isOpen()).toBe(false);
  }
});
