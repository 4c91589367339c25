import { expect, test } from "bun:test";
import { credentialsFor } from "./registry_login.ts";

test.each([
  ["ghcr.io/ann/app:1", "ann:secret@ghcr.io", "ann:secret"],
  ["ann/app", "ann@example.com:p@ss:word@index.docker.io\n", "ann@example.com:p@ss:word"],
  ["localhost:5000/app", "ann:secret@localhost:5000", "ann:secret"],
  ["localhost:5001/app", "ann:secret@localhost:5000", undefined],
  ["nginx", "ann:secret@ghcr.io", undefined],
  ["oci:./app", "anything", undefined],
])("%s gets of the login %j the credentials %j", (reference, login, expected) => {
  expect(credentialsFor(reference, login)).toBe(expected);
});

test.each(["ann:secret", "ann:secret@word", "secret@ghcr.io"])(
  "the login %j is refused without being quoted",
  (login) => {
    expect(() => credentialsFor("ghcr.io/a/b", login)).toThrow(/^the secret \w+: expected USER:PASSWORD@ghcr.io$/);
  },
);
