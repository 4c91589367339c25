/**
 * Installs the real clients of `make test-gateway` into one folder, as any user. Debian's packages are unpacked, not
 * installed, so no daemon starts. A part whose toolchain is absent is left out, and its tests are skipped.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TOOLS_FOLDER } from "./tools_folder.ts";

const DEBIAN_PACKAGES = ["prometheus", "haproxy", "nginx", "bind9-dnsutils"];
const REQUIREMENTS = join(import.meta.dir, "requirements.txt");
const GO_MODULE = join(import.meta.dir, "go");

async function run(command: string[], cwd: string): Promise<string> {
  const child = Bun.spawn(command, { cwd, stdin: "ignore", stdout: "pipe", stderr: "pipe" });
  const [stdout, stderr, exit] = await Promise.all([child.stdout.text(), child.stderr.text(), child.exited]);
  if (exit !== 0) throw new Error(`${command.join(" ")} exited with ${exit}\n${stdout}${stderr}`);
  return stdout;
}

async function unpackDebian(folder: string): Promise<void> {
  const [lists, cache] = [join(folder, "apt/lists"), join(folder, "apt/cache")];
  for (const path of [lists, cache]) mkdirSync(join(path, "partial"), { recursive: true });
  const settings = join(folder, "apt/apt.conf");
  // The system's hooks would tidy the system's cache.
  const hooks = "#clear APT::Update::Post-Invoke;\n#clear APT::Update::Post-Invoke-Success;\n";
  const places = `Dir::State::Lists "${lists}";\nDir::Cache "${cache}";\nDir::Cache::Archives "${cache}";\n`;
  writeFileSync(settings, `${hooks}${places}Debug::NoLocking "true";\n`);
  const apt = ["apt-get", "-qq", "--config-file", settings];
  await run([...apt, "update"], folder);
  // apt adds the libraries that this system lacks.
  const download = ["install", "--download-only", "--reinstall", "--no-install-recommends", "--yes"];
  await run([...apt, ...download, ...DEBIAN_PACKAGES], folder);
  for (const name of readdirSync(cache).filter((name) => name.endsWith(".deb"))) {
    await run(["dpkg-deb", "--extract", join(cache, name), folder], folder);
  }
  rmSync(join(folder, "apt"), { recursive: true });
}

async function installPython(folder: string): Promise<void> {
  await run(["python3", "-m", "venv", folder], folder);
  await run([join(folder, "bin/python"), "-m", "pip", "install", "--quiet", "--requirement", REQUIREMENTS], folder);
}

/** Optimization and debugging data would only make the first build longer. */
async function buildGo(folder: string): Promise<void> {
  const quickly = ["-trimpath", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-s -w"];
  await run(["go", "build", ...quickly, "-o", join(folder, "clients"), "."], GO_MODULE);
}

/** Makes a part anew unless it was made from the same `inputs`. */
async function provide(name: string, program: string, inputs: string[], make: (folder: string) => Promise<void>) {
  if (Bun.which(program) === null) return console.error(`${program} is absent: tests that need it will be skipped`);
  // Python's environment has its own path in its scripts.
  const folder = join(realpathSync(TOOLS_FOLDER), name);
  const [stamp, wanted] = [join(folder, "installed"), String(Bun.hash([folder, ...inputs].join("\n")))];
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === wanted) return;
  console.error(`installing the gateway's clients with ${program}; the first time takes minutes`);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  try {
    await make(folder);
    writeFileSync(stamp, wanted);
  } catch (error) {
    rmSync(folder, { recursive: true, force: true });
    console.error(`${(error as Error).message}\nthe tests that need these clients will be skipped`);
  }
}

mkdirSync(TOOLS_FOLDER, { recursive: true });
const goFiles = [...new Bun.Glob("**/*").scanSync({ cwd: GO_MODULE, absolute: true })].sort();
await Promise.all([
  provide("debian", "apt-get", DEBIAN_PACKAGES, unpackDebian),
  provide("python", "python3", [readFileSync(REQUIREMENTS, "utf8")], installPython),
  provide("go", "go", goFiles.map((path) => readFileSync(path, "utf8")), buildGo),
]);
