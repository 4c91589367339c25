import { expect, test } from "bun:test";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { destinationOf } from "./ssh.ts";

test.skipIf(lacksTools("ssh")).each([
  ["pi@vps", "vps", 22],
  ["pi@vps:2222", "vps", 2222],
  ["ssh://pi@vps:2222", "vps", 2222],
  ["pi@2001:db8::1", "2001:db8::1", 22],
  ["pi@[2001:db8::1]", "2001:db8::1", 22],
  ["pi@[2001:db8::1]:2222", "2001:db8::1", 2222],
  ["ssh://pi@[2001:db8::1]:2222", "2001:db8::1", 2222],
])("ssh reads %s as %s at port %d", (host, name, port) => {
  // With -G, ssh prints its settings and connects to nothing.
  const { stdout } = Bun.spawnSync(["ssh", "-G", "-F", "/dev/null", ...destinationOf(host)]);
  expect(stdout.toString().split("\n")).toEqual(
    expect.arrayContaining(["user pi", `hostname ${name}`, `port ${port}`]),
  );
});
