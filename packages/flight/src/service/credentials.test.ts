import { expect, test } from "vitest";
import { credentialsOf } from "./credentials.ts";

test.each([
  ["Bearer t0ken", { token: "t0ken" }],
  ["bearer  t0ken ", { token: "t0ken" }],
  // ADBC omits the padding, pyarrow sends it.
  ["Basic cmVhZGVyOnNlY3JldA", { name: "reader", password: "secret" }],
  ["Basic cmVhZGVyOnNlY3JldA==", { name: "reader", password: "secret" }],
  ["Basic OmE6Yg==", { name: "", password: "a:b" }],
  ["Basic cmVhZGVy", undefined],
  ["Digest x", undefined],
  ["", undefined],
  [undefined, undefined],
])("the header %j is parsed as %j", (header, credentials) => {
  expect(credentialsOf(header)).toEqual(credentials);
});
