import { expect, test } from "bun:test";
import { fileNameProblem } from "./python_file_name_check.ts";

test("a file that Python cannot import has a problem", () => {
  const bad = ["site.py", "stat.py", "io.py", "zoneinfo.py", "msgpack.py", "a-b.py", "class.py", "hello"];
  expect([...bad, "hello.py", "site_client.py", "__init__.py"].filter((name) => fileNameProblem(name))).toEqual(bad);
});
