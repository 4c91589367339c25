import { expect, test } from "bun:test";
import { home } from "../host/home/mod.ts";
import { openingAdvice, refusedPathIn } from "./hidden_path_advice.ts";

test.each([
  "Error: ENOENT: no such file or directory, open '/srv/shop/a.json'\n    at read (/opt/x.js:1:2)",
  "FileNotFoundError: [Errno 2] No such file or directory: '/srv/shop/a.json'",
  "2027/01/05 09:00:00 open /srv/shop/a.json: permission denied",
  "java.io.FileNotFoundException: /srv/shop/a.json (No such file or directory)",
  "Warning: fopen(/srv/shop/a.json): Failed to open stream: No such file or directory in /app/i.php on line 3",
  "/app/start.sh: line 3: /srv/shop/a.json: No such file or directory",
  "/app/start.sh: 3: cannot open /srv/shop/a.json: No such file",
])("the line that opens the path is named for: %s", (text) => {
  expect(openingAdvice(refusedPathIn(text)!, "[cell.capsid]"))
    .toContain('read = ["/srv/shop/a.json"], or to change files there write = ["/srv/shop"], below [cell.capsid]');
});

test("a refused write names only the folder", () => {
  const advise = (text: string): string => openingAdvice(refusedPathIn(text)!, "[cell.capsid]");
  expect(advise("EROFS: read-only file system, open '/srv/up/a.jpg'")).toContain('put write = ["/srv/up"] below');
  expect(advise("EROFS: read-only file system, mkdir '/srv/up/a'")).toContain('put write = ["/srv/up/a"] below');
  expect(advise("EROFS: read-only file system, open '/etc/hosts'")).toContain('put write = ["/etc/hosts"] below');
});

test("the service's own files, the system's and URLs are no hidden paths", () => {
  for (const path of [`${home()}/data/shop/a`, "/usr/bin/convert", "https://example.com/a", "public/a.css"]) {
    expect(refusedPathIn(`ENOENT: no such file or directory, open '${path}'`)).toBeUndefined();
  }
});
