import { readFileSync } from "node:fs";
import { type TarEntry, type TestImage, writeLayout } from "../../../lib/image/testing/mod.ts";

/** A root with this machine's static busybox, the users root and app (999), and a page "hello" in /www. */
export function busyboxLayer(): TarEntry[] {
  const commands = Bun.spawnSync(["busybox", "--list"]).stdout.toString().trim().split("\n");
  const link = (path: string, linkpath: string): TarEntry => ({ path, type: "SymbolicLink", linkpath });
  return [
    { path: "bin/busybox", content: readFileSync(Bun.which("busybox")!) },
    ...commands.filter((name) => name !== "busybox").map((name) => link(`bin/${name}`, "busybox")),
    { path: "etc/passwd", content: "root:x:0:0::/:/bin/sh\napp:x:999:999::/:/bin/sh\n" },
    { path: "etc/group", content: "root:x:0:\napp:x:999:\n" },
    { path: "tmp/", mode: 0o1777 },
    { path: "run/" },
    link("var/run", "/run"),
    { path: "www/index.html", content: "hello" },
  ];
}

/** Writes an image that serves /www at port 80 into `folder`, and returns the folder. The layers of `more` go on top. */
export function busyboxImage(folder: string, more: Partial<TestImage> = {}): string {
  const config = { Cmd: ["httpd", "-f", "-p", "80", "-h", "/www"], Env: ["PATH=/bin"], ExposedPorts: { "80/tcp": {} } };
  writeLayout(folder, {
    ...more,
    layers: [busyboxLayer(), ...more.layers ?? []],
    config: { ...config, ...more.config },
  });
  return folder;
}
