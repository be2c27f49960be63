/** AP-33: keys rotate and are withdrawn, and the issuer gets few requests. Time is virtual. */
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterAll, expect, test, vi } from "vitest";
import { keySourceOf } from "../../src/app/key-sources.ts";
import { Users } from "../../src/app/users.ts";
import type { UserSettings } from "../../src/node/config/app-settings.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { USERS, userToken } from "./users.ts";

const directory = new TemporaryDirectory("khonsu-user-keys-");
afterAll(() => directory[Symbol.dispose]());
const eventually = (check: () => unknown) => vi.waitFor(check, { timeout: 30_000, interval: 5 });
const newKey = (kid?: string) => ({ kid, ...generateKeyPairSync("ec", { namedCurve: "P-256" }) });
type Key = ReturnType<typeof newKey>;
const tokenOf = ({ kid, privateKey }: Key) => userToken("ann", {}, privateKey, kid);

async function open(keys: Pick<UserSettings, "jwks" | "keyFile">) {
  const settings = { ...USERS, algorithms: ["ES256"], ...keys };
  const timers = new Map<() => void, number>();
  let now = 0;
  const schedule = (milliseconds: number, run: () => void) => {
    timers.set(run, now + milliseconds);
    return () => void timers.delete(run);
  };
  const options = { runtime: { now: () => now, schedule }, wallClock: Date.now, onFailure() {} };
  const users = await Users.open(settings, { ...options, source: keySourceOf(settings) });
  return {
    users,
    timers,
    /** Resolves once the reading that was due has ended, which sets the next timer. */
    async advance(milliseconds: number): Promise<void> {
      now += milliseconds;
      for (const [run, at] of timers) if (at <= now && timers.delete(run)) run();
      await eventually(() => expect(timers.size).toBe(1));
    },
    check: async (key: Key): Promise<string> =>
      users.authenticate(await tokenOf(key)).then(
        () => "ok",
        ({ code }) => code.replace("KHONSU_", ""),
      ),
  };
}

async function withIssuer(...published: Key[]) {
  const issuer = { published, status: 200, requests: 0 };
  const server = createServer((_, response) => {
    issuer.requests++;
    const keys = issuer.published.map(({ kid, publicKey }) => ({
      ...publicKey.export({ format: "jwk" }),
      kid,
    }));
    response.writeHead(issuer.status).end(JSON.stringify({ keys }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const node = await open({ jwks: `http://127.0.0.1:${(server.address() as AddressInfo).port}/keys` });
  return { ...node, issuer, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}

test.each<[string, Key, Key]>([
  ["a new name", newKey("a"), newKey("b")],
  ["the same name", newKey("a"), newKey("a")],
  ["no name", newKey(), newKey()],
])("a new key with %s works at once, and the former until it is withdrawn", async (_, former, next) => {
  await using node = await withIssuer(former);
  const verified = await node.users.authenticate(await tokenOf(former));
  const onWithdrawal = vi.fn();
  node.users.onWithdrawal(onWithdrawal);
  node.issuer.published = [next, former];
  expect(await Promise.all([next, next, former].map(node.check))).toEqual(["ok", "ok", "ok"]);
  expect([node.issuer.requests, onWithdrawal.mock.calls.length]).toEqual([2, 0]);
  node.issuer.published = [next];
  await node.advance(60_000);
  expect([verified.isValid(), onWithdrawal.mock.calls.length]).toEqual([false, 1]);
  expect([await node.check(former), await node.check(next)]).toEqual(["UNAUTHENTICATED", "ok"]);
});

test("invented keys cause few requests, and a new key is not denied meanwhile", async () => {
  await using node = await withIssuer(newKey("a"));
  const [invented, next] = [newKey("invented"), newKey("b")];
  for (let i = 0; i < 10; i++) expect(await node.check(invented)).toBe("UNAUTHENTICATED");
  for (let i = 0; i < 10; i++) await node.check({ ...invented, kid: `invented ${i}` });
  node.issuer.published.push(next);
  expect([await node.check(next), node.issuer.requests]).toEqual(["UNAVAILABLE", 3]);
  await node.advance(5000);
  expect([await node.check(next), node.issuer.requests]).toEqual(["ok", 4]);
});

test("an issuer that is down gets few requests, and its known keys work for a day", async () => {
  const [known, next] = [newKey("a"), newKey("b")];
  await using node = await withIssuer(known);
  expect(await node.check(known)).toBe("ok");
  node.issuer.status = 503;
  for (let i = 0; i < 20; i++) expect(await node.check(next)).toBe("UNAVAILABLE");
  expect([node.issuer.requests, node.users.warnings]).toEqual([3, [expect.stringContaining("users.jwks")]]);
  await node.advance(24 * 3_600_000 - 1);
  expect(await node.check(known)).toBe("ok");
  await node.advance(1);
  expect(await node.check(known)).toBe("UNAVAILABLE");
  node.issuer.status = 200;
  await node.advance(60_000);
  expect([await node.check(known), node.users.warnings]).toEqual(["ok", []]);
  node.users.close();
  expect(node.timers.size).toBe(0);
});

test("the keys in a file rotate, and a file that cannot be used withdraws none, unless it is empty", async () => {
  const keyFile = join(directory.path, "keys.pem");
  const write = (...keys: Key[]) =>
    writeFileSync(
      keyFile,
      keys.map(({ publicKey }) => publicKey.export({ type: "spki", format: "pem" })).join(""),
    );
  const [former, next] = [newKey("a"), newKey("b")];
  write(former);
  const { advance, check, users } = await open({ keyFile });
  const verified = await users.authenticate(await tokenOf(former));
  expect(await check(next)).toBe("UNAUTHENTICATED");
  write(former, next);
  expect([await check(next), await check(former)]).toEqual(["ok", "ok"]);
  writeFileSync(keyFile, "no key");
  await advance(2000);
  expect([verified.isValid(), users.warnings]).toEqual([true, [expect.stringContaining("users.keyFile")]]);
  write(next);
  await advance(2000);
  expect([verified.isValid(), await check(former), users.warnings]).toEqual([false, "UNAUTHENTICATED", []]);
  write();
  await advance(2000);
  expect(await check(next)).toBe("UNAUTHENTICATED");
});
