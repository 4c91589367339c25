/** The files of `cell new --app`. They import no npm package, so they run without an install. */

/** The maximum length of the application's name as a prefix of its service names. It leaves room for a stage's name. */
const PREFIX_LENGTH_MAX = 32;

const NOTES = `import { Database } from "bun:sqlite";

// A relative path lies in the service's data folder, which outlasts its releases.
const db = new Database(process.env.NODE_ENV === "test" ? ":memory:" : "notes.db");
db.run("PRAGMA busy_timeout = 5000; PRAGMA journal_mode = WAL");
db.run("CREATE TABLE IF NOT EXISTS notes (id INTEGER PRIMARY KEY, text TEXT NOT NULL)");

export interface Note {
  /** Cell enforces types and constraints. @maxLength 200 @pattern \\S */
  text: string;
}

/** Stores a note. Every exported function is a method. */
export function add(note: Note): void {
  db.run("INSERT INTO notes (text) VALUES (?)", [note.text]);
}

/** The latest notes, newest first. */
export function list(): Note[] {
  return db.query<Note, []>("SELECT text FROM notes ORDER BY id DESC LIMIT 100").all();
}
`;

const NOTES_TEST = `import { expect, test } from "bun:test";
import { add, list } from "./notes.ts";

test("the newest note comes first", () => {
  add({ text: "one" });
  add({ text: "two" });
  expect(list()).toEqual([{ text: "two" }, { text: "one" }]);
});
`;

const notesConfig = (name: string): string =>
  `[cell]
name = "${name}"
entry = "notes.ts"

# Keeps the database on up to three nodes, so that it outlives a machine.
[cell.data]
copies = 3
# stay_up = true   # Goes on while the other nodes are off. If the only public node burns, a person takes over.
`;

const webText = (notes: string): string =>
  `// Every visitor can call these functions, as POST /api/NAME.
import { add, list } from "cell:${notes}";

export async function addNote(text: string): Promise<void> {
  await add({ text });
}

export async function listNotes(): Promise<string[]> {
  return (await list()).map((note) => note.text);
}
`;

const webConfig = (name: string): string =>
  `[cell]
name = "${name}"
entry = "web.ts"

[cell.http]
static = "public"
methods = "/api"
# hosts = ["www.example.com"]
`;

const pageText = (name: string): string =>
  `<!DOCTYPE html>
<html lang="en">
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <title>${name}</title>
  <style>
    :root { color-scheme: light dark; font: 1.1rem/1.5 system-ui, sans-serif; }
    body { max-width: 32rem; margin: 3rem auto; padding: 0 1rem; overflow-wrap: anywhere; }
    form { display: grid; grid-template-columns: minmax(0, 1fr) auto; gap: 0.5rem; }
    input, button { padding: 0.5rem 1rem; font: inherit; }
  </style>
  <h1>${name}</h1>
  <form>
    <input name="text" aria-label="Note" placeholder="Write a note" maxlength="200" autofocus>
    <button>Add</button>
  </form>
  <p role="alert"></p>
  <ul></ul>
  <script type="module">
    const [form, problem, list] = document.querySelectorAll("form, p, ul");

    async function call(method, ...args) {
      const response = await fetch("/api/" + method, { method: "POST", body: JSON.stringify(args) });
      if (!response.ok) throw new Error((await response.json()).message);
      return response.status === 204 ? undefined : response.json();
    }

    async function show() {
      const notes = await call("listNotes");
      list.replaceChildren(...notes.map((text) => Object.assign(document.createElement("li"), { textContent: text })));
      problem.textContent = "";
    }

    form.onsubmit = async (event) => {
      event.preventDefault();
      const input = form.elements.text;
      const text = input.value.trim();
      // Empty the field before the save: a second click then sends nothing, and what is typed meanwhile stays.
      input.value = "";
      if (text === "") return;
      try {
        await call("addNote", text);
      } catch (error) {
        input.value = (text + " " + input.value).trim();
        throw error;
      }
      await show();
    };
    addEventListener("unhandledrejection", ({ reason }) => problem.textContent = reason.message);
    show();
  </script>
</html>
`;

/** The source that calls another service, and so needs the declarations of "cell:NAME". */
export const APP_MAIN_FILE = "web/web.ts";

/** The texts of a new application's files, by relative path. */
export function appFiles(name: string): Record<string, string> {
  // Service names are unique in a cluster, even across applications.
  const prefix = name.slice(0, PREFIX_LENGTH_MAX).replace(/-+$/, "");
  const notes = `${prefix}-notes`;
  const web = `${prefix}-web`;
  return {
    "cell.toml": `# Each folder below with a cell.toml is a service of this application.\n[app]\nname = "${name}"\n`,
    "notes/cell.toml": notesConfig(notes),
    "notes/notes.ts": NOTES,
    "notes/notes.test.ts": NOTES_TEST,
    "web/cell.toml": webConfig(web),
    [APP_MAIN_FILE]: webText(notes),
    "web/public/index.html": pageText(name),
  };
}
