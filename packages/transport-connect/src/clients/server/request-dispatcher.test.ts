/** Tests the limit on the requests of all clients together (CL-5). */
import { type CommitResult, encodeCoordinatorRequest, KeyMap, type ShardTransaction } from "@khonsu/cluster";
import { systemRuntime } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { HeldResponses } from "../../wire/held-responses.ts";
import type { ReplyItem } from "../session-codec.ts";
import { DEFAULT_DESK_LIMITS, type DeskLimits, RequestDispatcher } from "./request-dispatcher.ts";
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
function deskWith(limits: Partial<DeskLimits>) {
  const placement = new KeyMap({ shardCount: 1 });
  const waiting: ((result: CommitResult) => void)[] = [];
  const coordinator = {
    commit: () => new Promise<CommitResult>((resolve) => waiting.push(resolve)),
    recover: () => Promise.reject(new Error("not asked")),
  };
  const shards = { placement, ask: () => Promise.reject(new Error("not asked")) };
  const gate = new RequestValidator(placement, DEFAULT_REQUEST_LIMITS);
  const held = new HeldResponses({ runtime: systemRuntime });
  const all = { ...DEFAULT_DESK_LIMITS, ...limits };
  return {
    desk: new RequestDispatcher({
      shards,
      coordinator,
      gate,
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
  const { desk, waiting } = deskWith({ questionBytesTotalMax: bytes * 2 - 1 });
  const replies: ReplyItem[] = [];
  const ask = (number: number) =>
    new Promise<void>((resolve) => {
      const request = { number, shard: undefined, body: commit(number), patienceMs: 0 };
      // Each client has its own account.
      desk
        .seat(() => Number.POSITIVE_INFINITY)
        .answer(request, (reply, _, isLast) => {
          replies.push(reply);
          if (isLast) resolve();
        });
    });
  const first = ask(1);
  await ask(2);
  expect(replies).toMatchObject([{ number: 2, kind: "failure", failure: { code: "KHONSU_OVERLOADED" } }]);
  waiting[0]!({ kind: "inDoubt" });
  await first;
  const third = ask(3);
  waiting[1]!({ kind: "inDoubt" });
  await third;
  expect(replies.slice(1)).toMatchObject([
    { number: 1, kind: "answer" },
    { number: 3, kind: "answer" },
  ]);
  expect(desk.underWay).toEqual({ questions: 0, waits: 0 });
});
