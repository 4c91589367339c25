/**
 * Makes a project of each framework with its own generator, and installs its dependencies. The generators of Nuxt and Astro
 * download their templates from GitHub, so their minimal layouts are written here.
 *
 * @takes 300 seconds
 */
import { join } from "node:path";
import { PYTHON_VENV } from "../../../lib/base/testing/mod.ts";
import { installTool, run } from "../../harness/install_tool.ts";
import { installedFolder } from "./projects_folder.ts";

const INSTALL = "npm install --no-audit --no-fund";
const UV = join(installedFolder("uv"), "bin/uv");

/** Writes `files` into the folder `site`, and runs a shell script there. */
function project(
  name: string,
  tool: string,
  script: string,
  files: Record<string, string | object> = {},
): Promise<void> {
  return installTool(installedFolder(name), tool, [script, JSON.stringify(files)], async (folder) => {
    for (const [path, content] of Object.entries(files)) {
      await Bun.write(join(folder, "site", path), typeof content === "string" ? content : JSON.stringify(content));
    }
    await run(["sh", "-ec", `mkdir -p site; cd site; ${script}`], folder);
  });
}

await installTool(installedFolder("uv"), PYTHON_VENV, ["0.14.1"], async (folder) => {
  await run(["sh", "-ec", "python3 -m venv .; bin/pip install --quiet uv==0.14.1"], folder);
});
await project(
  "fastapi",
  PYTHON_VENV,
  `${UV} init --no-workspace --vcs none --no-pin-python; ${UV} add fastapi==0.171.0`,
  {
    "main.py":
      `from fastapi import FastAPI\n\napp = FastAPI()\n\n@app.get("/")\ndef root() -> str:\n    return "FastAPI"\n`,
  },
);
await project("django", PYTHON_VENV, `${UV} tool run --from django==6.1.4 django-admin startproject mysite .`, {
  "requirements.txt": "Django==6.1.4\n",
});
await project("vite", "npm", `npx -y create-vite@9.4.2 . --template react-ts --no-interactive; ${INSTALL}`);
await project(
  "sveltekit",
  "npm",
  `npx -y sv@0.17.1 create . --template minimal --types ts --add sveltekit-adapter=adapter:node --no-install; ${INSTALL}`,
);
// The other templates download fonts from Google during their build.
await project(
  "next",
  "npm",
  `npx -y create-next-app@16.4.3 . --yes --empty --ts --app --no-eslint --no-tailwind --disable-git --skip-install; ${INSTALL}`,
);
await project("astro", "npm", INSTALL, {
  "package.json": { type: "module", scripts: { build: "astro build" }, dependencies: { astro: "7.5.8" } },
  "astro.config.mjs": `import { defineConfig } from "astro/config";\nexport default defineConfig({});\n`,
  "src/pages/index.astro": "<h1>Astro</h1>\n",
  ".gitignore": "dist/\n.astro/\nnode_modules/\n",
});
await project("nuxt", "npm", `${INSTALL} --ignore-scripts`, {
  "package.json": {
    type: "module",
    scripts: { build: "nuxt build", postinstall: "nuxt prepare" },
    dependencies: { nuxt: "4.8.0" },
  },
  "nuxt.config.ts": `export default defineNuxtConfig({ compatibilityDate: "2025-07-15" });\n`,
  "app/app.vue": "<template><h1>Nuxt</h1></template>\n",
  ".gitignore": ".output\n.data\n.nuxt\n.nitro\n.cache\ndist\nnode_modules\n",
});
