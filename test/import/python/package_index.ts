import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "../../harness/install_tool.ts";

/** A build backend. Its wheel has a module in the namespace package `shared`, and a command. */
const BACKEND = `import json, os, zipfile
name, version, needs, tag = json.load(open("about.json"))
module = name.replace("-", "_")
def make(folder, path, text):
    file, info = f"{module}-{version}-py3-none-{tag}.whl", f"{module}-{version}.dist-info/"
    about = f"Metadata-Version: 2.1\\nName: {name}\\nVersion: {version}\\n"
    files = {
        path: text,
        info + "entry_points.txt": f"[console_scripts]\\n{name} = shared.{module}:main",
        info + "METADATA": about + "".join(f"Requires-Dist: {one}\\n" for one in needs),
        info + "WHEEL": f"Wheel-Version: 1.0\\nRoot-Is-Purelib: true\\nTag: py3-none-{tag}\\n",
    }
    files[info + "RECORD"] = "".join(f"{path},,\\n" for path in [*files, info + "RECORD"])
    with zipfile.ZipFile(os.path.join(folder, file), "w") as wheel:
        for path, text in files.items(): wheel.writestr(path, text)
    return file
def build_wheel(folder, *_, **__): return make(folder, f"shared/{module}.py", "def main(): pass")
def build_editable(folder, *_, **__): return make(folder, module + ".pth", os.getcwd())
`;

/** A package for the tests. */
export interface TestPackage {
  readonly name: string;
  /** @default "1.0" */
  readonly version?: string;
  readonly needs?: readonly string[];
  /** The platform of its wheel. @default "any" */
  readonly tag?: string;
}

/** Writes the source of a package. Like a real one, it needs a tool to be built: the package `builder`. */
export function writeSource(folder: string, { name, version = "1.0", needs = [], tag = "any" }: TestPackage): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "backend.py"), BACKEND);
  writeFileSync(join(folder, "about.json"), JSON.stringify([name, version, needs, tag]));
  writeFileSync(
    join(folder, "pyproject.toml"),
    `[project]\nname = "${name}"\nversion = "${version}"\ndependencies = ${JSON.stringify(needs)}
[build-system]\nrequires = ["builder"]\nbuild-backend = "backend"\nbackend-path = ["."]\n`,
  );
}

/** An index of Python packages (PEP 503) on loopback, which records its requests. */
export class PackageIndex implements AsyncDisposable {
  readonly requests: string[] = [];
  readonly url: string;
  readonly #server: Bun.Server<undefined>;

  /** With `login`, which is `USER:PASSWORD`, it refuses requests without that. */
  constructor(private readonly folder: string, login?: string) {
    mkdirSync(join(folder, "files"), { recursive: true });
    this.#server = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      fetch: (request) => {
        const { pathname } = new URL(request.url);
        this.requests.push(pathname);
        const isAllowed = login === undefined || request.headers.get("authorization") === `Basic ${btoa(login)}`;
        return isAllowed ? this.#answer(pathname) : new Response("", { status: 401 });
      },
    });
    this.url = `${this.#server.url}simple`;
  }

  async publish(one: TestPackage, form: "wheel" | "source" = "wheel"): Promise<void> {
    const name = `${one.name.replaceAll("-", "_")}-${one.version ?? "1.0"}`;
    writeSource(join(this.folder, name), one);
    if (form === "source") await run(["tar", "-czf", `files/${name}.tar.gz`, name], this.folder);
    else await run(["python3", "-c", "import backend; backend.build_wheel('../files')"], join(this.folder, name));
  }

  #answer(path: string): Response {
    const [, , name = "", file] = path.split("/");
    const read = (file: string): Buffer<ArrayBuffer> => readFileSync(join(this.folder, "files", file));
    if (file) return new Response(read(file));
    const links = readdirSync(join(this.folder, "files")).filter((file) =>
      file.startsWith(`${name.replaceAll("-", "_")}-`)
    )
      .map((file) => `<a href="/simple/${name}/${file}#sha256=${Bun.SHA256.hash(read(file), "hex")}">${file}</a>`);
    const headers = { "content-type": "text/html" };
    return new Response(`<!DOCTYPE html>${links.join("\n")}`, { headers, status: links.length > 0 ? 200 : 404 });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server.stop(true);
  }
}
