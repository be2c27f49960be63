import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import { Router } from "../node/router.ts";
import type { Transport } from "../ports/transport.ts";
import type { KeyOperation, ShardTransaction } from "../shard/transaction.ts";
import { CoordinatorDriver } from "./coordinator-driver.ts";

const AT = 1 as CommitTimestamp;
const LARGE = new Uint8Array(8e6);

/** The nodes to which a commit is sent in three seconds without a response. */
async function copiesOf(
  operation: KeyOperation,
  leaderAt: (now: number) => number | undefined,
): Promise<number[]> {
  const runtime = new ManualRuntime();
  const copies: number[] = [];
  const transport: Transport = {
    ask: (node, _shard, { kind }) => new Promise(() => kind === "commit" && copies.push(node)),
  };
  const placement = { shardCount: 1, shardOf: () => 0, shardsOf: () => [0], replicasOf: () => [1, 2, 3] };
  const leaderOf = () => leaderAt(runtime.now());
  const router = new Router({ placement, transport, runtime, leaderOf });
  const options = { ledHere: () => undefined, leaderOf, transport, router, runtime };
  const request: ShardTransaction = {
    ...{ isolation: "serializable", snapshot: AT, proposed: AT, observed: AT },
    ...{ reads: [], ranges: [], readBack: [] },
    writes: [
      {
        key: "k",
        operation,
        onConflict: "fail",
        baseline: undefined,
        mergeBy: undefined,
        isConditional: false,
      },
    ],
  };
  void new CoordinatorDriver(options).commit({ birth: 1, random: 2, home: 0 }, new Map([[0, request]]));
  await runtime.pass(3000);
  return copies;
}

test.each([2, undefined])(
  "a large commit is not resent while it may be in transit; leader %s",
  async (leader) => {
    const rows = {
      put: LARGE,
      deleted: undefined,
      onConflict: "fail",
      baseline: undefined,
      isReadBack: false,
    } as const;
    expect((await copiesOf({ kind: "delete" }, () => leader)).length).toBeGreaterThan(3);
    expect(await copiesOf({ kind: "put", value: LARGE }, () => leader)).toHaveLength(1);
    expect(
      await copiesOf({ kind: "merge", steps: [{ rows: LARGE, keyColumn: undefined }] }, () => leader),
    ).toHaveLength(1);
    expect(await copiesOf({ kind: "rows", keyColumn: "id", steps: [rows] }, () => leader)).toHaveLength(1);
  },
);

test("a large commit is resent once when another node becomes the leader", async () => {
  const leaderAt = (now: number) => (now < 500 ? 2 : now < 1000 ? undefined : 3);
  expect(await copiesOf({ kind: "put", value: LARGE }, leaderAt)).toEqual([2, 3]);
});
