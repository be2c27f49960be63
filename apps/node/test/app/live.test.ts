/** AP-17, AP-19, AP-21, AP-22: subscriptions over the connection to three nodes. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type AppError, type ConnectAppOptions, connectApp, type Subscribable } from "@khonsu/app/client";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { Users } from "../../src/app/users.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { LONG_TIMEOUTS } from "../node/calm.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import { testPath } from "../run-khonsu.ts";
import type tickets from "./tickets.ts";
import { USERS, userToken, writeUserKey } from "./users.ts";

const ADMIN = "a".repeat(20);
const directory = new TemporaryDirectory("khonsu-live-");
const clients: { close(): void }[] = [];
let cluster: LocalCluster;
/** Only the users' clock advances: that of the calls and the cluster would expire their ids and leases. */
let usersAheadMs = 0;

beforeAll(async () => {
  const tokens = join(directory.path, "tokens.json");
  writeFileSync(tokens, JSON.stringify({ tokens: [{ name: "admin", token: ADMIN }] }));
  const { open } = Users;
  using _ = vi
    .spyOn(Users, "open")
    .mockImplementation((settings, options) =>
      open(settings, { ...options, wallClock: () => Date.now() + usersAheadMs }),
    );
  cluster = await LocalCluster.open(3, {
    ...LONG_TIMEOUTS,
    ...{ tokens, pages: "clients", secret: "s".repeat(20) },
    app: { module: testPath("app/tickets.ts"), subscriptions: 3 },
    users: { ...USERS, keyFile: writeUserKey(directory.path) },
    placement: { shards: 2 },
    log: { level: "silent" },
  });
});
afterEach(() => {
  usersAheadMs = 0;
  for (const client of clients.splice(0)) client.close();
});
afterAll(async () => {
  await cluster.close();
  directory[Symbol.dispose]();
});

function connect(token: ConnectAppOptions["token"], addresses = cluster.addresses) {
  const api = connectApp<typeof tickets>({ addresses, token });
  clients.push(api);
  return api;
}

/** Each state as the length of its data, or as the code of its error. */
function record(query: Subscribable<undefined, { readonly length: number }>) {
  const seen: unknown[] = [];
  const stop = query.subscribe(undefined, ({ connected, data, error }) =>
    seen.push(connected ? (data?.length ?? (error as AppError).code) : "disconnected"),
  );
  const becomes = (state: unknown) => vi.waitFor(() => expect(seen.at(-1)).toBe(state), { timeout: 30_000 });
  return { seen, stop, becomes };
}

test("on every node, a mutation resolves after the queries of its client show it", async () => {
  const token = await userToken("ann");
  const other = record(connect(token).myTickets);
  let count = 0;
  for (const address of cluster.addresses) {
    const api = connect(token, [address]);
    const { seen, stop } = record(api.myTickets);
    for (const _ of [1, 2, 3]) {
      await api.book({ show: "gala" });
      expect(seen.at(-1)).toBe(++count);
    }
    stop();
  }
  await other.becomes(9);
});

test("a subscription ends with its token, unless that is renewed for the same user", async () => {
  const exp = Math.floor(Date.now() / 1000) + 1800;
  const short = await userToken("bob", { exp });
  const tokens = { kept: short, renewed: short, changed: short };
  const names = ["kept", "renewed", "changed"] as const;
  const apis = names.map((name) => connect(() => tokens[name]));
  const records = apis.map((api) => record(api.myTickets));
  for (const { becomes } of records) await becomes(0);
  tokens.renewed = await userToken("bob");
  tokens.changed = await userToken("cy");
  await apis[2]!.whoami();
  await records[2]!.becomes("KHONSU_UNAUTHENTICATED");
  usersAheadMs = 1_800_000;
  await connect(tokens.renewed).book({ show: "gala" });
  await records[0]!.becomes("KHONSU_UNAUTHENTICATED");
  await records[1]!.becomes(1);
  const ended = [0, "KHONSU_UNAUTHENTICATED"];
  // On a busy machine a connection may be interrupted.
  const changes = records.map(({ seen }) => [...new Set(seen)].filter((state) => state !== "disconnected"));
  expect(changes).toEqual([ended, [0, 1], ended]);
});

test("a user's subscriptions are limited over all connections, and a refused one starts when there is room", async () => {
  const token = await userToken("dee");
  const first = connect(token);
  for (const _ of [1, 2, 3]) await record(first.myTickets).becomes(0);
  const refused = record(connect(token).myTickets);
  await refused.becomes("KHONSU_OVERLOADED");
  await record(connect(await userToken("eve")).myTickets).becomes(0);
  first.close();
  await refused.becomes(0);
});

test("the report has the calls of each function, and the version of each node", async () => {
  await connect(ADMIN).whoami();
  await expect(connect(await userToken("eve")).book({ show: "none" })).rejects.toThrow("No seats");
  const headers = { authorization: `Bearer ${ADMIN}` };
  const { functions, nodes } = await (
    await fetch(`http://${cluster.addresses[1]}/cluster.json`, { headers })
  ).json();
  // A call that is sent again during an election counts again.
  const book = functions.find(({ name }: { name: string }) => name === "book");
  expect(book.appErrors).toBeGreaterThanOrEqual(1);
  expect(book.calls - book.appErrors - book.failures).toBeGreaterThanOrEqual(10);
  expect(nodes).toMatchObject(Array(3).fill({ appVersion: cluster.nodes[0]!.status().appVersion }));
});

test("subscriptions move to another node when theirs stops", async () => {
  const api = connect(await userToken("fay"));
  const { seen, becomes } = record(api.myTickets);
  await becomes(0);
  await cluster.stop(cluster.nodes[0]!.node);
  await api.book({ show: "gala" });
  expect([seen[1], seen.at(-1)]).toEqual(["disconnected", 1]);
});
