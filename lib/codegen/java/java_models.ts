import { jsonText } from "../../base/mod.ts";
import { lines, type MacroTargetLanguage, pascalCase, refuse, typeModelOf, unreported } from "../model/mod.ts";
import { typesOf } from "./java_declarations.ts";
import { JavaNames } from "./java_names.ts";
import { RUNTIME_NAMES } from "./java_runtime.ts";
import { block, fileSafe, inAscii, isPackageName, spaced } from "./java_syntax.ts";
import maybe from "./runtime/Maybe.java" with { type: "text" };

const IMPORTS = ["java.math.BigInteger", "java.time.Instant", "java.util.List", "java.util.Map"];

/** Generates a type's Java records, as in a client, nested in one class that is named after its file. */
export const javaModels: MacroTargetLanguage = {
  lineComment: "//",
  options: ["package"],
  defaultFileName: (typeName) => `${fileSafe(pascalCase(typeName))}Model.java`,
  fileNameProblem: (fileName) =>
    /^[A-Z]\w*\.java$/.test(fileName) && !RUNTIME_NAMES.includes(classOf(fileName))
      ? undefined
      : "the file gives its name to a class, so expected a name such as OrderModel.java",
  generate(input, path) {
    const { package: packageName } = input.options;
    if (packageName !== undefined && !isPackageName(packageName)) {
      refuse(`package=${jsonText(packageName)}: expected the name of a Java package, such as com.example.orders`);
    }
    const model = typeModelOf(input);
    const outer = classOf(path);
    if (outer === pascalCase(model.name)) {
      refuse(`out=${jsonText(path)}: Java allows no record ${outer} in a class ${outer}. Try ${outer}Model.java`);
    }
    const names = new JavaNames(model, outer, unreported);
    const tooLarge = (warning: string): never => refuse(warning.slice(0, warning.lastIndexOf(":")));
    const types = model.declarations.flatMap((shape) => typesOf(shape, names, tooLarge));
    const body = lines(spaced(`private ${outer}() {}`, ...types.map(({ declaration }) => declaration)));
    const imports = IMPORTS.filter((name) => new RegExp(`\\b${name.split(".").at(-1)}\\b`).test(body));
    const file = spaced(
      packageName !== undefined && `package ${packageName};`,
      imports.length > 0 && imports.map((name) => `import ${name};`),
      [
        `/** The type {@link ${names.of(model.root)}} and its parts. */`,
        block(`public final class ${outer}`, spaced(body, body.includes("Maybe<") && maybe.trimEnd())),
      ],
    );
    return `${inAscii(lines(file))}\n`;
  },
};

function classOf(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1, -".java".length);
}
