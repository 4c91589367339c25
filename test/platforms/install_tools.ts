import { join } from "node:path";
import { PYTHON_VENV } from "../../lib/base/testing/mod.ts";
import { installTool, run } from "../harness/install_tool.ts";
import { REQUIREMENTS, TOOLS } from "./tools.ts";

const UV = "uv==0.14.1";

await installTool(TOOLS, PYTHON_VENV, [UV, ...REQUIREMENTS], async (folder) => {
  await run(["python3", "-m", "venv", folder], folder);
  const pip = [join(folder, "bin/python"), "-m", "pip", "--quiet"];
  await run([...pip, "install", UV], folder);
  for (const cpu of ["x86_64", "aarch64"]) {
    const options = ["--dest=wheels", "--only-binary=:all:", `--platform=manylinux2014_${cpu}`];
    await run([...pip, "download", ...options, ...REQUIREMENTS], folder);
  }
});
