import { expect, test } from "bun:test";
import { parseNodeFile } from "../../lib/host/home/mod.ts";
import { checkPublicPorts, publicPortsOf } from "./public_ports.ts";

test("only the usual ports of a public node are checked, and not through a tunnel", () => {
  const portsOf = (keys: string, address = "203.0.113.7"): readonly number[] | undefined =>
    publicPortsOf(parseNodeFile("node.toml", `[node]\nid = "vps"\n[gateway]\n${keys}`), address)?.ports;
  expect(portsOf("public = true")).toEqual([80, 443]);
  expect(portsOf('public = true\npublic_http = "127.0.0.1:8080"')).toEqual([443]);
  expect(portsOf("public = true", "127.0.0.1")).toBeUndefined();
  expect(portsOf("")).toBeUndefined();
});

test("a port that does not answer gets the firewall's command, unless nothing listens there", async () => {
  using listener = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data() {} } });
  const { port } = listener;
  const check = async (firewall: string, unused = ""): Promise<string> => {
    const shell = { host: "vps", run: () => Promise.resolve(unused) };
    return (await checkPublicPorts(shell, { address: "127.0.0.1", ports: [port] }, firewall)).join("\n");
  };
  expect(await check("ufw")).toBe("");
  listener.stop(true);
  expect(await check("ufw")).toContain(`sudo ufw allow ${port}/tcp`);
  expect(await check("firewalld")).toContain(`--permanent --add-port=${port}/tcp`);
  expect(await check("")).toEndWith(`${port}. Check the firewall of your provider or router`);
  expect(await check("ufw", `${port}\n`)).toMatch(/^the gateway does not listen .* --remote vps`$/);
});
