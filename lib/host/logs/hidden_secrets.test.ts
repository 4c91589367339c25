import { expect, test } from "bun:test";
import { templateValue } from "../../base/mod.ts";
import { FORMS_MAX, hideSecrets, withoutSecrets } from "./hidden_secrets.ts";

test("a secret is hidden in a URL, percent-encoded, in JSON, and line by line", () => {
  const PASSWORD = `w0rd/"it's" 9f`;
  const KEY = "-----BEGIN-----\nMIIEvQIBADANBg\n}";
  hideSecrets({ PASSWORD, KEY, PLAIN: "not-hidden" }, ["PASSWORD", "KEY", "UNSET"]);
  const url = Object.assign(new URL("postgres://app@db/shop"), { password: PASSWORD });
  expect(withoutSecrets(`${url} not-hidden`)).toBe("postgres://app:***@db/shop not-hidden");
  expect(withoutSecrets(`${encodeURIComponent(PASSWORD)} ${new URLSearchParams({ p: PASSWORD })}`)).toBe("*** p=***");
  expect(withoutSecrets(JSON.stringify({ PASSWORD, KEY }))).toBe('{"PASSWORD":"***","KEY":"***"}');
  expect(withoutSecrets(KEY)).toBe("***\n***\n}");
});

test("the password within a secret, and the part that a template takes, are hidden alone", () => {
  const variables = {
    DATABASE: "mysql://app:a/b%40c-17@db/shop",
    DSN: "host=db password=k7-quiet user=app",
    LONG: "5b1e0c77d2aa4f90",
    SHORT: templateValue("${LONG:0:10}"),
  };
  hideSecrets(variables, ["DATABASE", "DSN", "LONG"]);
  expect(withoutSecrets("a/b%40c-17 a/b@c-17 k7-quiet 5b1e0c77d2 app db")).toBe("*** *** *** *** app db");
});

test("the credentials of a JSON document are hidden after a program has parsed it, and its other fields are not", () => {
  const account = {
    project: "corner-shop",
    private_key: "BEGIN\nQk9PS0tFRVBFUg\nEND\n",
    db: { Password: 'r"4-tulip' },
  };
  hideSecrets({ ACCOUNT: JSON.stringify(account, null, 2) }, ["ACCOUNT"]);
  expect(withoutSecrets(`${account.private_key}${account.db.Password}`)).toBe("BEGIN\n***\nEND\n***");
  expect(withoutSecrets(JSON.stringify(account)))
    .toBe('{"project":"corner-shop","private_key":"***\\n","db":{"Password":"***"}}');
});

test("a value of three characters garbles nothing", () => {
  hideSecrets({ DEBUG: "1", MODE: "off", EMPTY: "" }, ["DEBUG", "MODE", "EMPTY"]);
  expect(withoutSecrets("exited with code 1, off")).toBe("exited with code 1, off");
});

test("the oldest secrets are forgotten at the bound", () => {
  // In this process, every line of the later tests would be searched for all these secrets.
  const script = `import { hiddenTexts, hideSecrets, withoutSecrets } from "./hidden_secrets.ts";
    const many = Object.fromEntries(Array.from({ length: ${
    FORMS_MAX + 1
  } }, (_, index) => ["S" + index, "zq" + index + "qz"]));
    hideSecrets(many, Object.keys(many));
    console.log(JSON.stringify([hiddenTexts().length, withoutSecrets("zq0qz zq1qz")]));`;
  const { stdout } = Bun.spawnSync([process.execPath, "-e", script], { cwd: import.meta.dir });
  expect(JSON.parse(stdout.toString())).toEqual([FORMS_MAX, "zq0qz ***"]);
});
