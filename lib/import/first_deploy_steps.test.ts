import { test } from "bun:test";
import { join } from "node:path";
import { eachInFolder } from "../base/testing/mod.ts";
import { expectParts, type Files, importFiles } from "./testing/import_files.ts";

let root: string;
eachInFolder((folder) => root = join(folder, "shop"));

const GO = { "go.mod": "module shop", "main.go": 'package main\nhttp.ListenAndServe(os.Getenv("PORT"))' };
const FOR_DEVELOPMENT = {
  ...GO,
  Dockerfile: "FROM golang",
  "compose.yml": { services: { web: { build: ".", volumes: [".:/src"], command: "air" } } },
};
const PNPM = { "package.json": { scripts: { start: "node a.js" }, dependencies: { a: "1" } }, "pnpm-lock.yaml": "" };
const NEST = { "package.json": { scripts: { start: "nest start", build: "nest build" } }, "drizzle.config.ts": "" };
const SQLX = { "Cargo.toml": '[package]\nname = "shop"', "src/main.rs": 'SqlitePool::connect(a); sqlx::query!("")' };
const MAVEN = { "pom.xml": "org.springframework.boot", "src/main/java/A.java": "void main() {}" };
const POSTGRES = {
  "compose.yml": { services: { db: { image: "postgres:18", environment: { POSTGRES_PASSWORD: "a1" } } } },
};
const SUBCOMMAND = 'cobra.Command{\nUse: "serve",\n}\ncmd.Flags().IntP("port", "p", 80, "")\nhttp.ListenAndServe(a)';
const README = "```\ndocker run -p 5432:5432 -v a:/pg postgres\n```\n```sh\ndocker run -p 80:8088 \\\n" +
  "  -e DB=/data/a.db -e KEY=hidden -v ./a:/data -v a.ini:/etc/a.ini -v b:/b:ro ann/shop:1\n```";

test.each<[string, Files, string[], string?]>([
  ["PHP keeps sessions where the sandbox can write, and fills $_ENV", { "index.php": "" }, [
    "-d session.save_path= -d session.gc_probability=1",
    "-d variables_order=EGPCS",
  ]],
  ["a folder Docker is no second program", { "index.php": "", "Docker/Dockerfile": "FROM php" }, ["!must"]],
  ["a front end that Go embeds is no second program", {
    ...GO,
    "ui/index.html": "",
    "ui/embed.go": "package ui\n//go:embed dist",
    "ui/package.json": { scripts: { build: "vite build" }, devDependencies: { vite: "8" } },
  }, ["!must"]],
  ["the Procfile replaces a server for development", { ...FOR_DEVELOPMENT, Procfile: "web: bin/shop serve" }, [
    "--from Procfile",
  ]],
  ["that advice does not lead back to the Compose file", FOR_DEVELOPMENT, ["!must"], "go.mod"],
  ["a Go program serves with a subcommand", { ...GO, "main.go": "package main", "cmd/serve.go": SUBCOMMAND }, [
    "bin/shop serve --port={port}",
    "!must",
  ]],
  ["the Go program that is named like its module is the server", {
    "go.mod": "module example.com/shop",
    "cmd/convert/main.go": "package main",
    "cmd/shop/main.go": "package main",
  }, ["only cmd/shop runs"]],
  ["Gin reads PORT itself", { ...GO, "main.go": "package main\nr := gin.Default()\nr.Run()" }, ["!must"]],
  ["Go reads its port from another variable", {
    ...GO,
    "main.go": 'package main\nos.Getenv("DB_SERVER_PORT")\nhttp.ListenAndServe(os.Getenv("SERVER_PORT"))',
  }, ['\nSERVER_PORT = "{port}"', "!must"]],
  ["the step for Go's port names the line that listens", {
    ...GO,
    "main.go": 'package main\ne := echo.New()\nallow("localhost:3000")\ne.Start(":8585")',
  }, ["must main.go:4"]],
  ["the step for Go's port does not publish the profiler", {
    ...GO,
    "main.go":
      'package main\nimport _ "net/http/pprof"\ngo http.ListenAndServe(":9999", nil)\nhttp.ListenAndServe(":80", mux)',
  }, ["must main.go:4"]],
  ["a deploy needs the key for callers that nothing sets", {
    ...GO,
    "main.go":
      'package main\nhttp.ListenAndServe(os.Getenv("PORT"), guard(os.Getenv("API_KEY"), os.Getenv("MAPS_API_KEY")))',
  }, ["must main.go:2", "cell secret set shop API_KEY --new", 'secrets = ["API_KEY"]', "!MAPS_API_KEY"]],
  ["the router of a PHP site's README hides the other scripts", {
    "README.md": "Run `php -S localhost:8080 index.php`.",
    "index.php": "<?php dispatch();",
  }, ["['^', 'index.php', '', true]"]],
  ["a router that passes requests on hides none", {
    "README.md": "php -S localhost:8080 index.php",
    "index.php": "<?php if (is_file($path)) return false;",
  }, ["!'index.php', '', true]"]],
  ["Hibernate's mode in a Compose file does not drop the tables", {
    "compose.yml": {
      services: { web: { image: "a", ports: [80], environment: ["SPRING_JPA_HIBERNATE_DDL_AUTO=create-drop"] } },
    },
  }, ["!create-drop", 'SPRING_JPA_HIBERNATE_DDL_AUTO = "update"']],
  ["a Go program that migrates runs before each release", {
    ...GO,
    "cmd/migrate/main.go": 'package main\nif os.Args[1] == "up" { m.Up() }',
  }, ['before_release = [".cell-build/bin/migrate up"]', ". ./cmd/migrate", "!must"]],
  ["unless it may drop tables", { ...GO, "migrate/main.go": "package main\ndb.DropTable(a)\ndb.AutoMigrate(a)" }, [
    "!before_release",
  ]],
  ["Viper gets the names of the variables", {
    ...GO,
    "a.go": 'viper.SetConfigName("app")\nviper.SetConfigType("env")\nviper.AutomaticEnv()',
  }, ["mv app.env.$$ app.env) && exec .cell-build/bin/shop"]],
  ["the database of a Compose file runs the project's script", {
    ...GO,
    ...POSTGRES,
    "a.sql": "CREATE TABLE a (b int);",
    "db.go": 'sql.Open("postgres", dsn)',
  }, [
    'mounts = { "/docker-entrypoint-initdb.d" = "tables" }',
    "in cells/db/tables/0001-a.sql",
    "in cells/db/tables/zzzz-end.sh",
    "sh {entrypoint}",
    "must db.go:1",
  ]],
  ["nothing runs the script of a SQLite file", {
    ...GO,
    "schema.sql": "CREATE TABLE a (b int);",
    "db.go": 'sql.Open("sqlite3", "./a.db")',
  }, ["must schema.sql", "test -s ./a.db || cat ./schema.sql | sqlite3 ./a.db"]],
  ["Go takes PORT for a whole address", { ...GO, ".env.example": "PORT=:8080" }, [
    "PORT={host}:{port} exec .cell-build",
  ]],
  ["Go generates its views and its manual, and has no sums", {
    ...GO,
    "go.mod": "module shop\nrequire github.com/a-h/templ v0.3.9\nrequire github.com/swaggo/swag v1.16.4",
    "a.templ": "",
    "a.go": 'import _ "shop/docs"',
  }, ["cmd/templ@v0.3.9 generate", "cmd/swag@v1.16.4 init", "go build -mod=mod"]],
  ["Spring's web archive keeps its ending", {
    ...MAVEN,
    "pom.xml": "spring-boot-maven-plugin <packaging>war</packaging>",
  }, [
    '-jar .cell-build/app.war"',
    'files = [".cell-build/app.war"]',
  ]],
  ["Spring's pages beside a jar are packed", { ...MAVEN, "src/main/webapp/a.jsp": "" }, ['"target src/main/java"']],
  ["Maven runs before a Dockerfile that copies its jar", {
    "api/pom.xml": MAVEN["pom.xml"],
    "api/src/main/java/A.java": "void main() {}",
    "api/Dockerfile": "FROM a\nARG JAR=target/*.jar\nCOPY $JAR a.jar",
    "compose.yml": { services: { web: { build: "api" } } },
  }, ["cd ./api && mvn --batch-mode"]],
  ["but not before one that builds it", { ...MAVEN, Dockerfile: "FROM a\nRUN mvn package\nCOPY --from=a target/a ." }, [
    "!--batch-mode",
  ]],
  ["a driver in a comment needs no server", { ...MAVEN, "pom.xml": "<!--\nmysql-connector-j\n-->" }, ["!cell add"]],
  ["Maven gets a Lombok for a current JDK", {
    ...MAVEN,
    "pom.xml": "spring-boot-starter-parent</artifactId><version>3.2.3 org.projectlombok",
  }, ["JDK_JAVAC_OPTIONS=-proc:full mvn -Dmaven.compiler.fork=true -Dlombok.version=1.18.42", "!must"]],
  ["an old Lombok is pinned", { ...MAVEN, "pom.xml": "<artifactId>lombok</artifactId>\n<version>1.18.26</version>" }, [
    "must pom.xml:2 This Lombok fails",
  ]],
  ["an old Gradle needs an old JDK", {
    "build.gradle": "",
    "src/main/java/A.java": "void main() {}",
    "gradle/wrapper/gradle-wrapper.properties": "distributionUrl=a/gradle-8.11.1-bin.zip",
  }, ["JDK 21"]],
  ["Spring names a variable without a default", {
    ...MAVEN,
    "src/main/resources/application.yml": "a: ${MAIL_FROM}\nb: ${B:c}\nspring:\n  datasource:\n    url: ${DB_URL}",
  }, ["cell secret set shop MAIL_FROM --new", "!shop B", "!shop DB_URL"]],
  ["the Makefile has the tags of SQLite", {
    ...GO,
    "go.mod": "module shop\nrequire github.com/mattn/go-sqlite3 v1",
    "go.sum": "",
    Makefile: "TAGS = sqlite_json sqlite_fts5\nall:\n\tgo build -tags '$(TAGS) sqlite_fts5'",
  }, ["go build -tags=sqlite_json,sqlite_fts5 -o"]],
  ["a database above the project cannot be written", { ...GO, "db.go": 'sql.Open("sqlite3", "./../shop.db")' }, [
    "must db.go:1 ./../shop.db lies outside",
  ]],
  ["Compose names Django's settings for development", {
    "compose.yml": { services: { web: { image: "a", environment: { DJANGO_SETTINGS_MODULE: "a.settings.dev" } } } },
  }, ["must compose.yml:1 web runs with DJANGO_SETTINGS_MODULE=a.settings.dev"]],
  ["a Dockerfile has a last stage for each processor", { Dockerfile: "FROM a AS amd64\nFROM a AS arm64" }, [
    'image = "dockerfile:Dockerfile:amd64"',
    "dockerfile:Dockerfile:arm64",
  ]],
  ["a later stage chooses the processor", { Dockerfile: "FROM a AS amd64\nFROM a AS arm64\nFROM $TARGETARCH" }, [
    'image = "dockerfile:Dockerfile"',
  ]],
  ["the README has the port and the volume that the Dockerfile lacks", { Dockerfile: "FROM a", "README.md": README }, [
    "port = 8088",
    'volumes = ["/data"]',
    'DB = "/data/a.db"',
    "[cell.data]",
    "!hidden",
  ]],
  ["the Dockerfile wins over the README", { Dockerfile: "FROM a\nEXPOSE 81\nVOLUME /v", "README.md": README }, [
    "port = 81",
    "!/data",
  ]],
  ["a Dockerfile in a folder copies from the top", {
    "deploy/Containerfile": "FROM rust\nCOPY ./backend/Cargo.* ./",
    "deploy/compose.yaml": "services:\n  a:\n    image: ann/shop\n    ports:\n      - 80:4567\n      # - 81:81\n" +
      "    environment:\n      - DB=/data/a.db\n      - KEY=hidden\n    volumes:\n      - a:/data\n",
    "backend/Cargo.toml": '[package]\nname = "shop"',
    "backend/src/main.rs": "",
  }, [
    'image = "dockerfile:deploy/Containerfile"',
    'build_context = "."',
    "port = 4567",
    'volumes = ["/data"]',
    'DB = "/data/a.db"',
    "!hidden",
    "!must",
  ]],
  ["a Procfile runs in such an image", {
    "docker/Dockerfile": "FROM ruby\nCOPY . .",
    Gemfile: "",
    Procfile: "web: puma",
  }, [
    'image = "dockerfile:docker/Dockerfile"',
    'build_context = "."',
  ]],
  ["such a Dockerfile is no second program", { ...GO, "etc/dockerfile": "FROM golang\nCOPY . ." }, [
    "go build",
    "!must",
  ]],
  ["a Dockerfile that copies its own folder is one", { ...GO, "mail/Dockerfile": "FROM a\nCOPY . ." }, ["must mail"]],
  ["a variable replaces an absolute database", {
    "Cargo.toml": '[package]\nname = "shop"',
    "src/main.rs": 'if let Ok(url) = var("SHOP_DB_URL") { return url; }\nopen("/data/a.sqlite")',
  }, ["must src/main.rs:2 /data/a.sqlite lies outside", 'SHOP_DB_URL = "a.sqlite"']],
  ["the new value keeps the scheme of a URL", {
    "requirements.txt": "flask",
    "app.py": 'app = Flask(__name__)\nos.getenv("DATABASE_URL", "sqlite:////var/lib/a.db")',
  }, ['DATABASE_URL = "sqlite:///a.db"']],
  ["a program makes an absolute folder", { ...GO, "a.go": 'os.MkdirAll("/data/files", 0700)' }, [
    "must a.go:1 /data/files lies outside",
  ]],
  ["a route, a joined path and a relative URL lie inside", {
    "package.json": { scripts: { start: "node a.js" } },
    "a.js": 'get("/data")\nopen(dir + "/data/a.db")\nopen(join(dir, "../a.db"))\nopen("sqlite:///data/a.db")',
  }, ["!lies outside"]],
  ["an image's command writes to /data", { Dockerfile: 'FROM a\nCMD ["-db", "/data/a.db"]' }, [
    '\nvolumes = ["/data"]',
  ]],
  ["an image ships /data", { Dockerfile: 'FROM a\nCOPY a /data\nCMD ["/data/a"]' }, ["it has no VOLUME"]],
  ["Go embeds a folder that the build script names", {
    ...GO,
    "web/embed.go": "package web\n//go:embed static/*",
    "package.json": { scripts: { build: "node build.js" } },
    "build.js": 'build({ outdir: "web/static" })',
  }, ["npm install", "npm run build", "!Nothing runs"]],
  ["Go embeds the output of a front end in a folder", {
    ...GO,
    "embed.go": "package main\n//go:embed all:ui/dist",
    "ui/package.json": { scripts: { build: "vite build" } },
    "ui/pnpm-lock.yaml": "",
  }, ["cd ./ui && pnpm install && pnpm run build", "ui/node_modules"]],
  ["Go embeds other files than the build's", {
    ...GO,
    "embed.go": "package main\n//go:embed sql/*.sql",
    "package.json": { scripts: { build: "vitepress build" } },
  }, ["!npm install", "Nothing runs"]],
  ["Rust embeds a front end", {
    "Cargo.toml": '[package]\nname = "shop"',
    "src/main.rs": 'include_dir!("$CARGO_MANIFEST_DIR/ui/dist")',
    "ui/package.json": { scripts: { build: "vite build" } },
  }, ["cd ./ui && npm install && npm run build"]],
  ["a committed front end needs no build", {
    ...GO,
    "embed.go": "package main\n//go:embed ui/dist",
    "ui/package.json": { scripts: { build: "vite build" } },
    "ui/dist/a.js": "",
    ".git/index": "\0\x0cui/dist/a.js\0",
  }, ["!npm"]],
  ["a PHP site has no index.php at its top", {
    "composer.json": { config: { "vendor-dir": "lib/vendor" } },
    "shop-loader.php": "",
    "admin/index.php": "",
  }, [
    "-t . cell-router.php",
    "['.', 'shop-loader.php', '']",
    'files = ["lib/vendor"]',
    "open /admin/",
    "!is not deployed",
  ]],
  [".htaccess names the script for paths without a file", {
    "go.php": "",
    "router.php": "",
    "admin/index.php": "",
    ".htaccess": "RewriteCond %{REQUEST_FILENAME} !-f\nRewriteRule ^.*$ /go.php [L]",
  }, ["['^.*$', 'go.php', '']"]],
  ["pnpm has yet to be told which scripts may run", PNPM, ["must pnpm-lock.yaml", "pnpm approve-builds"]],
  ["pnpm has been told", { ...PNPM, "pnpm-workspace.yaml": "allowBuilds:\n  esbuild: true" }, ["!approve-builds"]],
  ["the build script names the files that it writes", {
    "package.json": {
      scripts: { start: "node dist/main", build: "nest build && tailwindcss -i a.css -o ./assets/dist/a.css -o ../b" },
    },
  }, ['files = ["dist assets/dist/a.css"]']],
  ["a file beside src moves the output of Nest", NEST, ['command = ["node dist/src/main"]', 'files = ["dist"]']],
  ["unless it is excluded", { ...NEST, "tsconfig.build.json": { exclude: ["*.config.ts"] } }, ['"node dist/main"']],
  ["PHP's code names its database", { "index.php": "", "db.php": "$a = new mysqli('localhost');" }, [
    "must db.php The program needs MariaDB",
  ]],
  ["also through PDO", { "index.php": 'new PDO("pgsql:host=localhost")' }, ["cell add postgres"]],
  ["but not if it also knows SQLite", { "index.php": 'new PDO($far ? "mysql:host=a" : "sqlite:$file")' }, [
    "!cell add",
  ]],
  ["Quarkus has its own drivers", { "pom.xml": "quarkus-jdbc-postgresql", "src/main/java/A.java": "" }, [
    "cell add postgres",
  ]],
  ["Go that needs a .env gets an empty one", { ...GO, "env.go": "if err := godotenv.Load(); err != nil {" }, [
    "test -e .env || touch .env && exec .cell-build/bin/shop",
  ]],
  ["so does Rust", { "Cargo.toml": '[package]\nname = "shop"', "src/main.rs": "dotenvy::dotenv()?;" }, ["touch .env"]],
  ["unless it ignores the error", { ...GO, "env.go": "_ = godotenv.Load()" }, ["!touch"]],
  ["sqlx needs a database to compile, and creates no file", SQLX, ["sqlx database setup", "?mode=rwc"]],
  ["unless the project has seen to that", { ...SQLX, ".sqlx/a.json": "", "src/a.rs": "create_if_missing" }, ["!must"]],
  ["a PHP site lies in www", { "www/index.php": "", "lib/a.php": "" }, ["-t www", "!must"]],
  ["its Dockerfile wins", { "www/index.php": "", Dockerfile: "FROM php\nCOPY www ." }, ["dockerfile:Dockerfile"]],
])("%s", (_, files, parts, from = undefined) => expectParts(importFiles(root, files, from), parts));
