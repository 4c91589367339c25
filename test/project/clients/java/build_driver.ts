import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { BuildFolder, Driver } from "../suite/driver_interface.ts";

const FORMATTER_VERSION = "2.0.0";
/** These virtual machines run for seconds: the optimizing compiler would cost more than it saves. */
const SHORT_RUN = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];
/** A client runs on a node, with the JRE of its distribution. */
const JAVAC = ["javac", ...SHORT_RUN.map((flag) => `-J${flag}`), "--release", "17", "-Xlint:all", "-Werror"];

function sourcesIn(folder: string): string[] {
  return readdirSync(folder).filter((file) => file.endsWith(".java")).map((file) => join(folder, file));
}

async function checkFormat({ toolsFolder, run }: BuildFolder, sources: readonly string[]): Promise<void> {
  const jar = join(toolsFolder, `google-java-format-${FORMATTER_VERSION}-all-deps.jar`);
  if (!existsSync(jar)) {
    await run([
      ...["mvn", "--batch-mode", "--quiet", "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy"],
      `-Dartifact=com.google.googlejavaformat:google-java-format:${FORMATTER_VERSION}:jar:all-deps`,
      `-DoutputDirectory=${toolsFolder}`,
    ]);
  }
  await run(["java", ...SHORT_RUN, "-jar", jar, "--dry-run", "--set-exit-if-changed", ...sources]);
}

/** Java. Two clients share a package, and two have none. */
export const driver: Driver = {
  language: "java",
  tools: ["java", "javac", "mvn"],
  ownCases: readFileSync(join(import.meta.dir, "OwnCases.java"), "utf8").match(/(?<=void )test\w+/g)!,
  async build(buildFolder) {
    const { folder, root, generate, run } = buildFolder;
    const clients = await Promise.all([
      generate("types", "TypesClient.java", "--package", "com.example"),
      generate("suite", "SuiteClient.java", "--package", "com.example"),
      generate("vectors", "VectorsClient.java"),
      generate("names", "NamesClient.java"),
    ]);
    const program = sourcesIn(import.meta.dir);
    const runtime = sourcesIn(join(root, "lib/codegen/java/runtime"));
    // In this locale JDK 17 reads sources and names files in ASCII.
    const env = { LC_ALL: "C" };
    await run([...JAVAC, "-Xdoclint:all,-missing", "-d", "classes", ...clients, ...program], { env });
    return {
      programs: [{ command: ["java", ...SHORT_RUN, "-cp", join(folder, "classes"), "Program"], env }],
      checks: {
        "javac of the runtime alone": () => run([...JAVAC, "-d", "runtime", ...runtime], { env }),
        "google-java-format": () => checkFormat(buildFolder, [...runtime, ...program]),
      },
    };
  },
};
