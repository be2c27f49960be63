/** Tests the limit on the requests of all clients together (CL-5). */
import type { CommitResult } from "@khonsu/cluster";
import type { ShardAccess } from "@khonsu/cluster/internal";
import {
  encodeCoordinatorRequest,
  KeyMap,
  LiveKeyMap,
  pooledShardRequest,
  type ShardTransaction,
} from "@khonsu/cluster/internal";
import { systemRuntime } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { HeldResponses } from "../../wire/held-responses.ts";
import type { ReplyItem } from "../session-codec.ts";
import { DEFAULT_DISPATCHER_LIMITS, type DispatcherLimits, RequestDispatcher } from "./request-dispatcher.ts";
import { DEFAULT_REQUEST_LIMITS, RequestValidator } from "./request-validator.ts";

const NONE = 0 as CommitTimestamp;
const nothing: ShardTransaction = {
  isolation: "serializable",
  snapshot: NONE,
  proposed: NONE,
  observed: NONE,
  reads: [],
  ranges: [],
  writes: [],
  readBack: [],
};
const commit = (random: number) =>
  encodeCoordinatorRequest({
    kind: "commit",
    id: { birth: 1, random, home: 0 },
    requests: new Map([[0, nothing]]),
  });

/** A dispatcher whose coordinator responds when the test tells it to. */
function deskWith(limits: Partial<DispatcherLimits>, given?: ShardAccess) {
  const placement = given?.placement ?? new KeyMap({ shardCount: 1 });
  const waiting: ((result: CommitResult) => void)[] = [];
  const coordinator = {
    commit: () => new Promise<CommitResult>((resolve) => waiting.push(resolve)),
    recover: () => Promise.reject(new Error("not asked")),
  };
  const shards = given ?? { placement, ask: () => Promise.reject(new Error("not asked")) };
  const validator = new RequestValidator(placement, DEFAULT_REQUEST_LIMITS);
  const held = new HeldResponses({ runtime: systemRuntime });
  const all = { ...DEFAULT_DISPATCHER_LIMITS, ...limits };
  return {
    dispatcher: new RequestDispatcher({
      shards,
      coordinator,
      validator,
      limits: all,
      held,
      smallBytes: 0,
      onFailure: () => {},
    }),
    waiting,
  };
}

test("CL-5: the total bytes of all clients' requests are bounded, but a single request is always admitted", async () => {
  const bytes = commit(1).length;
  const { dispatcher, waiting } = deskWith({ callBytesTotalMax: bytes * 2 - 1 });
  const replies: ReplyItem[] = [];
  const call = (number: number) =>
    new Promise<void>((resolve) => {
      const request = { number, shard: undefined, body: commit(number), timeoutMs: 0, knowsPartitions: true };
      // Each client has its own account.
      dispatcher
        .openAccount(() => Number.POSITIVE_INFINITY)
        .serve(request, (reply, _, isLast) => {
          replies.push(reply);
          if (isLast) resolve();
        });
    });
  const first = call(1);
  await call(2);
  expect(replies).toMatchObject([{ number: 2, kind: "failure", failure: { code: "KHONSU_OVERLOADED" } }]);
  waiting[0]!({ kind: "inDoubt" });
  await first;
  const third = call(3);
  waiting[1]!({ kind: "inDoubt" });
  await third;
  expect(replies.slice(1)).toMatchObject([
    { number: 1, kind: "answer" },
    { number: 3, kind: "answer" },
  ]);
  expect(dispatcher.inFlight).toEqual({ calls: 0, waits: 0 });
});

test("SH-23: a node learns the layout that it forwards to a stale reader", async () => {
  const placement = new LiveKeyMap({ shardCount: 1 });
  const migrations = [{ number: 1, source: 0, target: 1, spans: [{ from: 0, to: 2 ** 31 }] }];
  const moved = { kind: "moved", layout: { shardCount: 1, delimiter: undefined, migrations } } as const;
  const { dispatcher } = deskWith({}, { placement, ask: async () => moved });
  const body = pooledShardRequest({ kind: "reach", since: NONE, cut: [] });
  const account = dispatcher.openAccount(() => Number.POSITIVE_INFINITY);
  await new Promise((resolve) =>
    account.serve({ number: 1, shard: 0, body, timeoutMs: 0, knowsPartitions: true }, resolve),
  );
  expect(placement.keys.shards).toEqual([0, 1]);
});
