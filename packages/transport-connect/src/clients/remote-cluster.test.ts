import { create } from "@bufbuild/protobuf";
import { type CommitResult, encodeShardResponse, type ShardResponse } from "@khonsu/cluster";
import { encodeCommitResult, type ShardTransaction } from "@khonsu/cluster/internal";
import type { CommitTimestamp } from "@khonsu/core";
import { expect, test } from "vitest";
import { ManualClock } from "../../test/helpers/manual-clock.ts";
import { TransportError, type TransportErrorCode } from "../errors.ts";
import { DescribeResponseSchema } from "../gen/khonsu/client/v1/client_pb.ts";
import type { ClientLink } from "./client-link.ts";
import { Connections } from "./connections.ts";
import { DEFAULT_CLIENT_TIMEOUTS, RemoteCluster } from "./remote-cluster.ts";

const ID = { birth: 5, random: 7, home: 0 };
const ABORTED: CommitResult = { kind: "aborted", reason: { kind: "timeout" } };

/** The nodes' successive responses to the same request. The last one is repeated. */
type Replies = readonly (TransportErrorCode | "silence" | "late reset" | Uint8Array)[];

/**
 * Calls two nodes that give these responses, and advances time until there is a result.
 *
 * @param missing the addresses at which no node responds
 * @returns the result or the error, the nodes that were called, and how long it took in milliseconds
 */
async function callWith(
  responses: Replies,
  ask: (cluster: RemoteCluster) => Promise<unknown>,
  missing: readonly string[] = [],
): Promise<{ result: unknown; asked: string[]; tookMs: number }> {
  const clock = Object.assign(new ManualClock(), { random: () => 0.5 });
  const asked: string[] = [];
  const link = (address: string): ClientLink => ({
    address,
    description: create(DescribeResponseSchema, { clusterId: "c", node: Number(address.split(":")[1]) }),
    broken: new Promise(() => {}),
    retire: () => {},
    close: () => {},
    call: async (request, limitMs) => {
      request.isSent = true;
      const response = responses[Math.min(asked.length, responses.length - 1)]!;
      asked.push(address);
      if (response === "silence") {
        clock.pass(limitMs);
        throw new TransportError("KHONSU_PEER_TIMEOUT", "the node of the test is silent");
      }
      if (response === "late reset") {
        clock.pass(request.timeoutMs - 500);
        throw new TransportError("KHONSU_PEER_UNREACHABLE", "the connection of the test was reset");
      }
      if (typeof response === "string") throw new TransportError(response, "the answer of the test");
      return response;
    },
  });
  const open = async (address: string): Promise<ClientLink> => {
    if (missing.includes(address)) throw new TransportError("KHONSU_PEER_UNREACHABLE", "it is missing");
    return link(address);
  };
  const connections = new Connections({ addresses: ["a:1", "a:2"], open, runtime: clock, connectMs: 100 });
  const placement = { shardCount: 1, shardOf: () => 0, shardsOf: () => [0] };
  const cluster = new RemoteCluster(placement, connections, clock, DEFAULT_CLIENT_TIMEOUTS);
  let result: unknown;
  const settled = ask(cluster).then(
    (value) => {
      result = value;
    },
    (error: unknown) => {
      result = error;
    },
  );
  for (let turn = 0; turn < 1000 && result === undefined; turn++) {
    for (let step = 0; step < 20; step++) await Promise.resolve();
    clock.pass(100);
  }
  await settled;
  return { result, asked, tookMs: clock.now() };
}

const commit = (cluster: RemoteCluster) => cluster.commit(ID, new Map());
const IN_DOUBT = encodeCommitResult({ kind: "inDoubt" });

const NOTHING_APPLIED = {
  code: "KHONSU_UNAVAILABLE",
  message: expect.stringMatching(/nothing was applied/),
  retryable: true,
};
const CASES: readonly [string, Replies, unknown][] = [
  ["not applied if all nodes reject it", ["KHONSU_OVERLOADED"], NOTHING_APPLIED],
  [
    "in doubt if a link broke before all nodes reject it",
    ["KHONSU_PEER_UNREACHABLE", "KHONSU_OVERLOADED"],
    { kind: "inDoubt" },
  ],
  [
    "in doubt if links break after a node has rejected it",
    ["KHONSU_OVERLOADED", "KHONSU_PEER_UNREACHABLE"],
    { kind: "inDoubt" },
  ],
  [
    "the decision, if a node knows it later",
    ["KHONSU_PEER_TIMEOUT", IN_DOUBT, "KHONSU_OVERLOADED", encodeCommitResult(ABORTED)],
    ABORTED,
  ],
];

test.each(CASES)("CL-2 a commit is reported as: %s", async (_name, responses, expected) => {
  expect((await callWith(responses, commit)).result).toMatchObject(expected as object);
});

test.each<[string, Replies[0], string[]]>([
  ["another node after a link broke", "KHONSU_PEER_UNREACHABLE", ["a:1", "a:2"]],
  ["another node if the first one does not know the decision", IN_DOUBT, ["a:1", "a:2"]],
  ["the same node if it was overloaded", "KHONSU_OVERLOADED", ["a:1", "a:1"]],
])("a commit is retried at %s", async (_name, first, nodes) => {
  expect(await callWith([first, encodeCommitResult(ABORTED)], commit)).toMatchObject({
    result: ABORTED,
    asked: nodes,
  });
});

test.each<ShardResponse>([
  { kind: "unavailable", message: "the shard has no leader" },
  { kind: "clock-skew", clock: 5 as CommitTimestamp },
])("the shard response $kind is an error after which the transaction is retried", async (response) => {
  const { result } = await callWith([encodeShardResponse(response)], (cluster) =>
    cluster.ask(0, { kind: "identities", keys: ["a"] }),
  );
  expect(result).toMatchObject({ code: "KHONSU_UNAVAILABLE", retryable: true });
});

test("the error names the missing nodes when no other node has responded in time", async () => {
  const read = (cluster: RemoteCluster) => cluster.ask(0, { kind: "identities", keys: ["a"] });
  const { result } = await callWith(["KHONSU_PEER_TIMEOUT"], read, ["a:2"]);
  expect(result).toMatchObject({
    code: "KHONSU_UNAVAILABLE",
    message: "The cluster did not answer in time: the answer of the test; no node answers at a:2",
  });
});

test("the time for which a node holds a long poll does not count against its retries", async () => {
  const valid = encodeShardResponse({ kind: "valid" });
  const validation = { snapshot: 1 as CommitTimestamp, reads: [], ranges: [] };
  const poll = (cluster: RemoteCluster) => cluster.ask(0, { kind: "awaitChange", validation }, 10_000);
  const { result } = await callWith(["late reset", "late reset", "late reset", valid], poll);
  expect(result).toMatchObject({ kind: "valid" });
  expect((await callWith(["silence"], poll)).asked).toHaveLength(2);
});

test("a long poll is retried for longer than other requests", async () => {
  const identities = { kind: "identities", keys: ["a"] } as const;
  const take = (timeoutMs: number) =>
    callWith(["KHONSU_OVERLOADED"], (cluster) => cluster.ask(0, identities, timeoutMs));
  const { responseMs, totalMs } = DEFAULT_CLIENT_TIMEOUTS;
  const [usual, patient] = [await take(0), await take(15_000)];
  expect(Math.floor(usual.tookMs / 1000) * 1000).toBe(totalMs);
  expect(Math.floor(patient.tookMs / 1000) * 1000).toBe(15_000 + responseMs);
});

test("a final deadline ends the last attempt, and a slow request is reported once", async () => {
  const clock = Object.assign(new ManualClock(), { random: () => 0.5 });
  const open = async (address: string): Promise<ClientLink> => ({
    address,
    description: create(DescribeResponseSchema, { clusterId: "c", node: 1 }),
    broken: new Promise(() => {}),
    retire: () => {},
    close: () => {},
    call: (_, limitMs) =>
      new Promise((_, reject) => {
        clock.schedule(limitMs, () => reject(new TransportError("KHONSU_PEER_TIMEOUT", "no answer")));
      }),
  });
  const connections = new Connections({ addresses: ["a:1"], open, runtime: clock, connectMs: 100 });
  const slowAt: number[] = [];
  const timeouts = { ...DEFAULT_CLIENT_TIMEOUTS, isFinal: true, onSlow: () => slowAt.push(clock.now()) };
  const placement = { shardCount: 1, shardOf: () => 0, shardsOf: () => [0] };
  let endedAt: number | undefined;
  new RemoteCluster(placement, connections, clock, timeouts)
    .ask(0, { kind: "identities", keys: [] })
    .catch(() => {
      endedAt = clock.now();
    });
  for (let turn = 0; turn < 200 && endedAt === undefined; turn++) {
    for (let step = 0; step < 50; step++) await Promise.resolve();
    clock.pass(100);
  }
  expect([endedAt, slowAt]).toEqual([10_000, [2000]]);
});

test("a change of a definition is resent for longer, because the shard may be building an index", async () => {
  const steps = [{ rows: new Uint8Array(0), keyColumn: undefined, change: "{}" }];
  const never = 0 as CommitTimestamp;
  const request: ShardTransaction = {
    ...{ isolation: "serializable", snapshot: never, proposed: never, observed: never },
    ...{ reads: [], ranges: [], readBack: [], supportsTables: true },
    writes: [
      {
        ...{ key: "t", operation: { kind: "merge", steps }, onConflict: "replace" },
        ...{ baseline: undefined, mergeBy: undefined, isConditional: false },
      },
    ],
  };
  const responses = [...Array.from({ length: 150 }, () => IN_DOUBT), encodeCommitResult(ABORTED)];
  const define = (cluster: RemoteCluster) => cluster.commit(ID, new Map([[0, request]]));
  expect((await callWith(responses, commit)).result).toEqual({ kind: "inDoubt" });
  expect((await callWith(responses, define)).result).toEqual(ABORTED);
});

test("the writers that wait for one claim at the same time share a request", async () => {
  const { asked, result } = await callWith([encodeShardResponse({ kind: "valid" })], async (cluster) => {
    const wait = (token: number) => cluster.ask(0, { kind: "awaitClaim", token });
    return [...(await Promise.all([7, 7, 7, 8].map(wait))), await wait(7)];
  });
  expect(result).toMatchObject(new Array(5).fill({ kind: "valid" }));
  expect(asked).toHaveLength(3);
});

test("a commit has more time if its request is large", async () => {
  const write = {
    key: "k",
    onConflict: "fail",
    baseline: undefined,
    mergeBy: undefined,
    isConditional: false,
  } as const;
  const at = 1 as CommitTimestamp;
  const request: ShardTransaction = {
    ...{ isolation: "serializable", snapshot: at, proposed: at, observed: at },
    ...{ reads: [], ranges: [], readBack: [] },
    writes: [{ ...write, operation: { kind: "put", value: new Uint8Array(6e6) } }],
  };
  const large = await callWith([IN_DOUBT], (cluster) => cluster.commit(ID, new Map([[0, request]])));
  expect(large.tookMs).toBeGreaterThanOrEqual(DEFAULT_CLIENT_TIMEOUTS.totalMs + 6000);
});

test("a long poll that a silent node lets time out goes to another node", async () => {
  const valid = encodeShardResponse({ kind: "valid" });
  const range = { low: "", high: undefined, isHighIncluded: false };
  const poll = (cluster: RemoteCluster) =>
    cluster.ask(0, { kind: "changes", after: undefined, range }, 15_000);
  expect(await callWith(["silence", valid], poll)).toMatchObject({
    result: { kind: "valid" },
    asked: ["a:1", "a:2"],
  });
});
