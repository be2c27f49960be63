/** The command line against a node that requires TLS and tokens. Interrupted commands end properly. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { howMany } from "@khonsu/properties/how-many";
import { afterAll, beforeAll, expect, test } from "vitest";
import { makeCa, signedBy } from "../../../packages/transport-connect/test/helpers/certificates.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";
import { LocalCluster } from "./node/local-cluster.ts";
import { quickKhonsu } from "./quick-khonsu.ts";

const MAIN = fileURLToPath(new URL("../bin/khonsu.mjs", import.meta.url));
const TOKEN = "a-token-of-some-length";
const directory = new TemporaryDirectory("khonsu-secured-");
const place = (name: string) => join(directory.path, name);
let cluster: LocalCluster;

beforeAll(async () => {
  const authority = await makeCa("test");
  const { certificate, key } = await signedBy(authority);
  const files = {
    "ca.pem": authority.certificate,
    "cert.pem": certificate,
    "key.pem": key,
    "token.txt": `${TOKEN}\n`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(place(name), text);
  const other = await makeCa("other");
  writeFileSync(place("other.pem"), other.certificate);
  const tokens = place("tokens.json");
  writeFileSync(tokens, JSON.stringify({ tokens: [{ name: "cli", token: TOKEN }] }));
  const tls = { certificate: place("cert.pem"), key: place("key.pem") };
  cluster = await LocalCluster.open(1, { tls, tokens });
});
afterAll(async () => {
  await cluster.close();
  directory[Symbol.dispose]();
});

const env = () => ({ KHONSU_ADDRESS: cluster.node(1).address });
const khonsu = (...args: string[]) => quickKhonsu({ env: env(), input: "n\n1\n" }, ...args);
const SECURED = ["--ca", place("ca.pem"), "--token-file", place("token.txt")];

test("with the CA and the token everything works", async () => {
  expect(await khonsu("put", "a", "-", ...SECURED)).toMatchObject({ status: 0 });
  expect(await khonsu("get", "a", ...SECURED)).toMatchObject({ status: 0, stdout: "n\n1\n" });
  expect(await khonsu("status", ...SECURED)).toMatchObject({ status: 0 });
  expect(await khonsu("members", "weight", "1", "2", ...SECURED)).toMatchObject({ status: 0 });
});

test.each([
  ["no token", ["--ca", place("ca.pem")], "KHONSU_UNAUTHENTICATED"],
  [
    "a wrong token",
    ["--ca", place("ca.pem"), "--token", "another-token-of-some-length"],
    "KHONSU_UNAUTHENTICATED",
  ],
  [
    "another authority",
    ["--ca", place("other.pem"), "--token", TOKEN, "--timeout", String(howMany(1, 3))],
    "KHONSU_UNAVAILABLE",
  ],
  ["no TLS", ["--token", TOKEN, "--timeout", String(howMany(1, 3))], "KHONSU_UNAVAILABLE"],
  ["no such file", ["--ca", place("none.pem")], "KHONSU_FILE_FAILED"],
])("%s is refused", async (_, flags, code) => {
  const { status, stdout, stderr } = await khonsu("get", "a", ...flags);
  expect(stderr).toContain(`khonsu: ${code}: `);
  expect([status, stdout]).toEqual([1, ""]);
});

test.each([
  [["watch"], undefined],
  [["status", "--watch", "--json"], /"ready":true/],
])("%j ends with status 0 when it is interrupted", async (args, line) => {
  const child = spawn(process.execPath, [MAIN, ...args, ...SECURED], {
    env: { ...process.env, ...env(), NO_COLOR: "1" },
    stdio: ["ignore", "pipe", "inherit"],
  });
  const closed = once(child, "close");
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  if (line === undefined) {
    // The watch has begun once it prints a change.
    let hasPrinted = false;
    const first = lines.next().finally(() => (hasPrinted = true));
    while (!hasPrinted) await khonsu("put", "w", "-", ...SECURED);
    expect((await first).value).toContain('"key":"w"');
  } else expect((await lines.next()).value).toMatch(line);
  child.kill("SIGINT");
  expect(await closed).toEqual([0, null]);
});
