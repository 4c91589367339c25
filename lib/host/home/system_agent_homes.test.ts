import { expect, test } from "bun:test";
import { join } from "node:path";
import { systemHomes } from "./system_agent_homes.ts";
import { TestHome } from "../../service/testing/mod.ts";

test("agents of the system are known by where they listen, and people's own are left out", async () => {
  await using home = new TestHome();
  const line = (flags: string, path: string) => `0000000000000000: 00000002 00000000 ${flags} 0001 01 4711 ${path}`;
  const table = home.write(
    "unix",
    [
      "Num       RefCount Protocol Flags    Type St Inode Path",
      line("00010000", "/var/lib/cell/run/.nucleus.sock.812"),
      line("00000000", "/srv/old/run/.nucleus.sock.7"),
      line("00010000", "/home/ada/.cell/run/.nucleus.sock.9"),
      line("00010000", `${home.home}/run/.nucleus.sock.10`),
      line("00010000", "/var/lib/cell/run/.hello@1.sock.813"),
      line("00010000", "@/tmp/.X11-unix/X0"),
      "0000000000000000: 00000003 00000000 00000000 0001 03 4712",
    ].join("\n"),
  );
  expect(systemHomes(table)).toEqual(["/var/lib/cell"]);
  expect(systemHomes(join(home.folder, "missing"))).toEqual([]);
});
