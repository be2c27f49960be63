/** AP-12: which tokens are accepted, and which configurations may have users. */
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { UnsecuredJWT } from "jose";
import { afterAll, expect, test } from "vitest";
import { CallerLimits } from "../../src/app/caller-limits.ts";
import { keySourceOf } from "../../src/app/key-sources.ts";
import { Users } from "../../src/app/users.ts";
import { type NodeConfigInput, startNode } from "../../src/index.ts";
import type { UserSettings } from "../../src/node/config/app-settings.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { testPath } from "../run-khonsu.ts";
import { KEYS, USERS, userToken, writeUserKey } from "./users.ts";

const directory = new TemporaryDirectory("khonsu-users-");
afterAll(() => directory[Symbol.dispose]());
const keyFile = writeUserKey(directory.path);
const settings = { ...USERS, algorithms: ["RS256", "ES256"], keyFile };
const otherKey = generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey;
/** No timer runs. */
const runtime = { now: () => 0, schedule: () => () => {} };
const openUsers = (given: UserSettings, wallClock = Date.now) =>
  Users.open(given, { source: keySourceOf(given), runtime, wallClock, onFailure() {} });

test("a valid token yields its subject and claims, until it expires", async () => {
  let now = Date.now();
  const users = await openUsers(settings, () => now);
  const token = await userToken("ann", { role: "usher", exp: Math.floor(now / 1000) + 5 });
  expect((await users.authenticate(token)).user).toMatchObject({ id: "ann", claims: { role: "usher" } });
  now += 5000;
  await expect(users.authenticate(token)).rejects.toThrow("it has expired");
});

test.each<[string, () => string | Promise<string>]>([
  ["has expired", () => userToken("ann", { exp: 1 })],
  ['"exp" is missing', () => userToken("ann", { exp: undefined })],
  ['"nbf" is missing or not accepted', () => userToken("ann", { nbf: 2 ** 33 })],
  ['"iss" is missing or not accepted', () => userToken("ann", { iss: "https://other.example" })],
  ['"aud" is missing or not accepted', () => userToken("ann", { aud: "other" })],
  ['"aud" is missing or not accepted', () => userToken("ann", { aud: undefined })],
  ['"sub" is missing', () => userToken("ann", { sub: undefined })],
  ['"sub" is not a string', () => userToken("")],
  ["not signed with a key of the issuer", () => userToken("ann", {}, otherKey)],
  ["not signed with an accepted algorithm", () => new UnsecuredJWT({ sub: "ann" }).encode()],
  ["not signed with an accepted algorithm", () => userToken("ann", {}, readFileSync(keyFile))],
  ["not a JSON Web Token", () => "text"],
])("a token is refused: %s", async (reason, tokenOf) => {
  const users = await openUsers(settings);
  await expect(users.authenticate(await tokenOf())).rejects.toMatchObject({
    code: "KHONSU_UNAUTHENTICATED",
    message: expect.stringContaining(reason),
  });
});

test("a token may begin up to a minute ahead of the node's clock", async () => {
  const users = await openUsers(settings, () => 1_000_000);
  const beginningAt = async (nbf: number) => users.authenticate(await userToken("ann", { iat: nbf, nbf }));
  expect((await beginningAt(1060)).isValid()).toBe(true);
  await expect(beginningAt(1061)).rejects.toThrow('"nbf"');
});

test.each([
  ["tickets", [true, true, true, false, false]],
  [undefined, [true, false, false, false, false]],
])(
  "a setting admits tokens without aud, and none for another audience than %s",
  async (audience, expected) => {
    const users = await openUsers({ ...settings, audience, allowMissingAudience: true });
    const isAccepted = async (aud: unknown) =>
      users.authenticate(await userToken("ann", { aud })).then(Boolean, () => false);
    const claims = [undefined, "tickets", ["other", "tickets"], "other", []];
    expect(await Promise.all(claims.map(isAccepted))).toEqual(expected);
  },
);

test("a shared secret verifies tokens, unless it is short or a public key", async () => {
  const path = join(directory.path, "secret");
  const open = (file: string) => openUsers({ ...USERS, algorithms: ["HS256"], keyFile: file });
  writeFileSync(path, `${"s".repeat(32)}\n`);
  const token = await userToken("ann", {}, Buffer.from("s".repeat(32)));
  expect((await (await open(path)).authenticate(token)).user.id).toBe("ann");
  const longerHash = { ...USERS, algorithms: ["HS256", "HS512"], keyFile: path };
  await expect(openUsers(longerHash)).rejects.toThrow("64 characters");
  writeFileSync(path, "short");
  await expect(open(path)).rejects.toThrow("32 characters");
  await expect(open(keyFile)).rejects.toThrow("not a PEM file");
});

test("keys are fetched from the issuer, whose outage is not the token's fault", async () => {
  let status = 500;
  const keys = [KEYS.publicKey.export({ format: "jwk" })];
  await using server = createServer((_, response) =>
    response.writeHead(status).end(JSON.stringify({ keys })),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const jwks = `http://127.0.0.1:${(server.address() as AddressInfo).port}/keys`;
  const users = await openUsers({ ...USERS, algorithms: ["ES256"], jwks });
  const [token, forged] = [await userToken("ann"), await userToken("ann", {}, otherKey)];
  await expect(users.authenticate(token)).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
  status = 200;
  expect((await users.authenticate(token)).user.id).toBe("ann");
  await expect(users.authenticate(forged)).rejects.toMatchObject({ code: "KHONSU_UNAUTHENTICATED" });
});

test.each<[string, Partial<NodeConfigInput>]>([
  ["without tokens", { tokens: undefined }],
  ["set pages to", { pages: "public" }],
  ["without a cluster secret", { secret: undefined }],
  ["without a cluster secret", { secret: `${"s".repeat(20)},none` }],
  ["any user could join as a node", { app: undefined, secret: undefined }],
  ["exactly one of them", { users: USERS }],
  ["users.audience: it is required", { users: { ...settings, audience: undefined } }],
  ["excludes public keys", { users: { ...settings, algorithms: ["HS256", "ES256"] } }],
])("a node with users refuses to start: %s", async (reason, changes) => {
  const config: NodeConfigInput = {
    ...{ node: 1, cluster: "users", data: join(directory.path, "data"), log: { level: "silent" } },
    ...{ bootstrap: [{ node: 1, address: "127.0.0.1:0" }], app: { module: testPath("app/greeter.ts") } },
    ...{ users: settings, tokens: "tokens.json", pages: "clients", secret: "s".repeat(20), ...changes },
  };
  await expect(startNode(config)).rejects.toMatchObject({
    code: "KHONSU_CONFIG_INVALID",
    message: expect.stringContaining(reason),
  });
});

test("each caller has its own limits on open calls and rate, and idle callers are forgotten", () => {
  let now = 0;
  const limits = new CallerLimits({ subscriptions: 1, openCalls: 2, callsPerSecond: 4 }, () => now);
  const call = (caller: string) => limits.admit(caller)[Symbol.dispose]();
  const open = [limits.admit("ann"), limits.admit("ann")];
  expect(() => call("ann")).toThrow("2 open calls");
  open[0]![Symbol.dispose]();
  for (const caller of ["ann", "ann", "bob"]) call(caller);
  expect(() => call("ann")).toThrow("4 calls per second");
  now += 250;
  call("ann");
  expect(() => call("ann")).toThrow("4 calls per second");
  now += 2000;
  call("cy");
  expect(limits.size).toBe(2);
});
