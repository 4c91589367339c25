import { expect, test } from "bun:test";
import { listingsIn } from "./listings_in_source.ts";

test.each([
  ["a.js", 'for (const f of fs.readdirSync("./posts/", "utf8")) load("x")', "posts/*"],
  ["a.ts", 'const dir = path.join(process.cwd(), "a", "b");\nawait readdir(dir);', "a/b/*"],
  ["a.py", 'glob.glob("*.md")', "./*.md"],
  ["a.py", 'Path("posts").rglob("*.md")', "posts/*.md"],
  ["app/a.py", 'BASE = os.path.dirname(__file__)\nD = os.path.join(BASE, "x")\nos.listdir(D)', "app/x/*"],
  ["a.php", "$dir = 'plugins';\nforeach (glob($dir . '/*.php') as $f) require $f;", "plugins/*.php"],
  ["a.go", 'template.Must(template.ParseGlob("views/**/*.html"))', "views/*.html"],
  ["a.sh", "for f in sql/v*.sql; do ls -l parts; done", "sql/*.sql parts/*"],
  ["a.js", 'const dir = join(__dirname, "posts");\nreaddirSync(dir)', ""],
  ["a.js", 'serve("public"); readdirSync(asked)\n// readdirSync("public")', ""],
  ["a.py", 'asked.glob("*.py")', ""],
])("%s with %j lists %j", (name, text, expected) => {
  expect(listingsIn(name, text).map(({ folder, suffix }) => `${folder}/*${suffix}`).join(" ")).toBe(expected);
});
