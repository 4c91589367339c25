import { join } from "node:path";
import { readProgramFacts } from "./evidence/mod.ts";
import type { Import, ProjectFolder, SettingsFile, Todo } from "./proposal/mod.ts";

/** Matches the keys with which a program signs its sessions. Unlike the key of another service, any random text will do. */
const SIGNING_KEY =
  /^(?:(?:JWT|SESSION|COOKIE|(?:NEXT|BETTER_)?AUTH|(?:ACCESS_|REFRESH_)?TOKEN)_SECRET(?:_KEY)?|SECRET_KEY(?:_BASE)?)$/;

/** Asks for each signing key that only an example of an env file has. Without it, a program ends or uses a public key. */
export function signingKeyTodos(project: ProjectFolder, { files, todos }: Import): Todo[] {
  const asked = todos.flatMap(({ lines = [] }) => lines);
  return files.filter(runsOwnCode).flatMap(({ folder, settings }) => {
    const valueOf = (name: string): unknown =>
      settings.find(({ table, key }) => table === "cell" && key === name)?.value;
    const { isExample, variables } = readProgramFacts(project, [join(folder, String(valueOf("source") ?? "."))]);
    const service = valueOf("name") ?? (folder === "." ? project.name : folder.split("/").at(-1));
    const provided = [...settings.map(({ key }) => key), valueOf("secrets")].flat();
    return [...isExample ? variables : []].filter(([name]) => SIGNING_KEY.test(name) && !provided.includes(name))
      .map(([name, { at }]) => ({ at, line: `cell secret set ${service} ${name} --new` }))
      .filter(({ line }) => !asked.includes(line))
      .map(({ at, line }) => ({
        text: "The program signs with this key, and nothing sets it. Give it a long random text:",
        lines: [line],
        at,
        isEssential: true,
      }));
  });
}

function runsOwnCode({ settings }: SettingsFile): boolean {
  const own = settings.filter(({ table }) => table === "cell");
  const image = own.find(({ key }) => key === "image");
  if (image !== undefined) return String(image.value).startsWith("dockerfile:");
  return own.some(({ key }) => key === "command" || key === "entry");
}
