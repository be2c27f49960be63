/** CL-5, CL-10: large responses are bounded while they are built, and never turn a commit into a refusal. */
import { Code, ConnectError, createClient } from "@connectrpc/connect";
import { createConnectTransport, createGrpcTransport } from "@connectrpc/connect-node";
import { encodeBatches } from "@khonsu/core/values";
import { tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { RequestMemory } from "../src/clients/server/call-memory.ts";
import { KhonsuService } from "../src/gen/khonsu/client/v1/khonsu_pb.ts";
import { closing } from "./helpers/closing.ts";
import { MemoryCluster, type MemoryClusterOptions } from "./helpers/memory-cluster.ts";

const LIMIT = 100_000;
const rowsOf = (bytes: number) => encodeBatches(tableFromArrays({ n: new Float64Array(bytes / 8) }).batches);
const get = (key: string) => ({ operation: { case: "get", value: { key } } }) as const;
const append = (key: string, bytes: number) =>
  ({ operation: { case: "append", value: { key, rows: rowsOf(bytes) } } }) as const;

async function open(format: "binary" | "JSON", options: MemoryClusterOptions = {}) {
  const cluster = closing(await MemoryCluster.open({ server: { messageBytesMax: LIMIT }, ...options }));
  const baseUrl = cluster.url;
  const transport =
    format === "binary"
      ? createGrpcTransport({ baseUrl })
      : createConnectTransport({ baseUrl, httpVersion: "1.1", useBinaryFormat: false });
  return { cluster, client: createClient(KhonsuService, transport) };
}

test.each([
  ["binary", 40_000, true],
  ["binary", 56_000, false],
  ["JSON", 32_000, true],
  ["JSON", 40_000, false],
] as const)(
  "a Transact in %s that reads twice %i bytes commits only if it can respond",
  async (format, bytes, fits) => {
    const { client } = await open(format);
    await client.put({ key: "v", rows: rowsOf(bytes) });
    const outcome = await client.transact({ operations: [append("ledger", 8), get("v"), get("v")] }).then(
      () => "committed",
      (error) => Code[ConnectError.from(error).code],
    );
    const isWritten = (await client.get({ key: "ledger" })).rows !== undefined;
    expect([outcome, isWritten]).toEqual(fits ? ["committed", true] : ["ResourceExhausted", false]);
  },
);

test("Get, Scan and Watch return a value that has grown beyond a message", async () => {
  const { client } = await open("binary");
  for (let i = 0; i < 2; i++) await client.transact({ operations: [append("v", 64_000)] });
  expect((await client.get({ key: "v" })).rows!.length).toBeGreaterThan(LIMIT);
  const sizes: number[] = [];
  for await (const { rows } of client.scan({})) sizes.push(rows.length);
  for await (const { changes } of client.watch({})) {
    if (changes.length === 0) await client.transact({ operations: [append("v", 8)] });
    else if (sizes.push(changes[0]!.rows!.length)) break;
  }
  expect(sizes.map((size) => size > LIMIT)).toEqual([true, true]);
});

test("a node that stops during a commit reports it as in doubt", async () => {
  const committed = Promise.withResolvers<void>();
  const { client, cluster } = await open("binary", {
    around: ({ coordinators }) => ({
      coordinator: {
        commit: (id, requests) =>
          coordinators.commit(id, requests).then(() => new Promise(() => committed.resolve())),
        recover: (id, participants) => coordinators.recover(id, participants),
      },
    }),
  });
  const outcome = client.put({ key: "k", rows: rowsOf(8) }).catch(ConnectError.from);
  await committed.promise;
  void cluster.members[0]!.server.stop();
  expect(await outcome).toMatchObject({
    code: Code.Unknown,
    rawMessage: expect.stringContaining("may still"),
  });
});

test("a request is rejected while others hold the memory, and served afterwards", async () => {
  const [entered, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const { client } = await open("binary", {
    routes: { limits: { requestBytesTotalMax: LIMIT } },
    around: ({ coordinators }) => ({
      coordinator: {
        commit: async (id, requests) => {
          entered.resolve();
          await released.promise;
          return coordinators.commit(id, requests);
        },
        recover: (id, participants) => coordinators.recover(id, participants),
      },
    }),
  });
  const put = (key: string) => client.put({ key, rows: rowsOf(64_000) });
  const first = put("a");
  await entered.promise;
  await expect(put("b")).rejects.toMatchObject({ code: Code.ResourceExhausted });
  released.resolve();
  await first;
  await put("b");
});

test("the memory limit admits a single large call, and always admits small calls", () => {
  const memory = new RequestMemory(LIMIT);
  const [large, small, other] = [memory.open(), memory.open(), memory.open()];
  large.hold("response", 3 * LIMIT);
  small.hold("request", 100);
  expect(() => other.hold("response", LIMIT / 2)).toThrow("hold 300100 bytes");
  large.release();
  other.hold("response", LIMIT / 2);
});
