// Tests transactions that are larger than a message, rule by rule (docs/internals/spec/uploads.md).

import { ClusterSession } from "@khonsu/cluster";
import { KeyMap, type ShardStateMachine, shardsOf } from "@khonsu/cluster/internal";
import { optional, rowType } from "@khonsu/core";
import { internalsOf } from "@khonsu/core/tables";
import { Int32, type RecordBatch, tableFromArrays, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import {
  EVEN,
  inCluster,
  migration,
  ODD,
  outsideSession,
} from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster, TestClusterOptions } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import { withinLimit } from "../../../testkit/src/simulator/cluster/values/message-limit.ts";
import { TableGenerator } from "../../../testkit/src/values/index.ts";
import { COLUMN_KINDS } from "../../../testkit/src/values/table-generator.ts";
import type { ShardAccess } from "../../src/ports/index.ts";
import { chunksOf } from "../../src/values/stored-value.ts";

const MESSAGE_BYTES = 2 ** 15;
/** A key that the first split of a single shard moves. */
const MOVED = ["a", "b", "c", "d"].find((key) => new KeyMap({ shardCount: 2 }).shardOf(key) === 1)!;
const Note = rowType(
  { id: new Int32(), text: new Utf8() },
  { key: "id", indexes: { byText: { on: ["text"], unique: true } } },
);
const SENT = { inlineBytes: 0 };

function notes(from: number, count: number): { id: number; text: string }[] {
  return Array.from({ length: count }, (_, i) => ({
    id: from + i,
    text: `note ${from + i}`.padEnd(60, "."),
  }));
}

/** About seven messages. */
const ROWS = notes(0, 3000);
const BATCH = Note.toBatch(ROWS);

/** Also checks that no replica has stopped and that no entry was too large. */
function withUploads(
  options: Partial<TestClusterOptions>,
  run: (cluster: TestCluster) => Promise<void>,
): Promise<void> {
  return inCluster({ messageBytes: MESSAGE_BYTES, restores: 0.2, ...options }, async (cluster) => {
    await run(cluster);
    expect([cluster.failure, cluster.problems]).toEqual([undefined, []]);
  });
}

function sessionOf(cluster: TestCluster, ask?: ShardAccess["ask"], node = 1): ClusterSession {
  const { clock, coordinators, router } = cluster.node(node);
  const shards = { placement: router.placement, ask: ask ?? router.ask.bind(router) };
  const coordinator = withinLimit(coordinators, MESSAGE_BYTES);
  return new ClusterSession({ shards, coordinator, clock, runtime: cluster.runtime });
}

function machines(cluster: TestCluster): ShardStateMachine[] {
  const nodes = [1, 2, 3].filter((node) => cluster.isServing(node));
  return nodes.flatMap((node) => cluster.node(node).replicas.map(({ log }) => log.machine));
}

async function heldBytes(cluster: TestCluster): Promise<number> {
  await cluster.runtime.elapse(500);
  return machines(cluster).reduce((sum, { uploads }) => sum + uploads.byteLength, 0);
}

async function read(cluster: TestCluster, key: string, node = 1): Promise<unknown> {
  const found = await cluster.runtime.settle(
    sessionOf(cluster, undefined, node).transact((tx) => tx.read(key)),
  );
  return found && Note.rows(found);
}

test("UP-2, UP-3: every kind of write commits atomically above the message limit, in two shards", () =>
  withUploads({ restores: 0.5 }, async (cluster) => {
    const session = sessionOf(cluster);
    const { runtime } = cluster;
    await runtime.settle(
      session.transact((tx) => {
        tx.write(EVEN, BATCH);
        tx.write(ODD, BATCH);
      }),
    );
    await runtime.settle(
      session.transact((tx) => {
        for (let i = 0; i < 40; i++) tx.write(`small/${i}`, Note.toBatch(notes(i, 40)));
      }),
    );
    await runtime.settle(session.transact((tx) => tx.defineTable(ODD, Note)));
    await runtime.settle(
      session.transact(async (tx) => {
        tx.append(EVEN, Note.toBatch(notes(3000, 2000)));
        for (const row of notes(3000, 1000)) tx.table(ODD, Note).upsert(row);
      }),
    );
    await runtime.settle(session.transact((tx) => tx.upsert(ODD, Note.toBatch(notes(0, 5000)))));
    expect(await read(cluster, EVEN)).toEqual(notes(0, 5000));
    expect(await read(cluster, ODD)).toEqual(notes(0, 5000));
    expect(await read(cluster, "small/39")).toEqual(notes(39, 40));
    expect(await heldBytes(cluster)).toBe(0);
  }));

test("UP-7: columns of every kind keep their values through the pieces", () =>
  withUploads({ shards: 1 }, async (cluster) => {
    const generator = new TableGenerator(7, { columns: COLUMN_KINDS, blobBytesMax: 500 });
    const rows = Array.from({ length: 600 }, (_, id) => ({ id, stamp: id }));
    const session = sessionOf(cluster);
    await cluster.runtime.settle(session.transact((tx) => tx.write("t", generator.batch(rows))));
    const found = await cluster.runtime.settle(session.transact((tx) => tx.read("t")));
    expect(generator.check(found!)).toEqual(rows);
  }));

test("UP-7: the log entries, the chunks, the rows and the response of a declared table are one copy", () =>
  withUploads({ shards: 1, restores: 0, messageBytes: 2 ** 20 }, async (cluster) => {
    const { runtime } = cluster;
    const session = sessionOf(cluster);
    const id = Int32Array.from({ length: 2 ** 18 }, (_, i) => i);
    const upload = await runtime.settle(
      session.upload("t", [tableFromArrays({ id, v: Float64Array.from(id) })], SENT),
    );
    const { uploads, versions } = cluster.node(cluster.leaderOf(0)!).replicaOf(0)!.log.machine;
    const entries = new Set(uploads.pieces().flatMap(({ parts }) => parts.map(({ buffer }) => buffer)));
    const definition = { key: ["id"], indexes: [], retiredColumns: [], retiredIndexes: [] };
    await runtime.settle(session.transact((tx) => tx.load(upload, { mode: "replace", definition })));
    const value = versions.newest("t")!.value!;
    const columns = chunksOf(value.decode()).flatMap(({ data }) => data.children.map(({ values }) => values));
    const copied = [...value.rows(), ...columns].filter(({ buffer }) => !entries.has(buffer));
    expect([entries.size > 2, value.decode().numRows, copied.length]).toEqual([true, id.length, 0]);
    expect(await runtime.settle(session.transact((tx) => tx.table("t").get(200_000)))).toEqual({
      id: 200_000,
      v: 200_000,
    });
  }));

test("UP-1, UP-3: an upload is invisible, survives a rejected commit, and is consumed once", () =>
  withUploads({}, async (cluster) => {
    const { runtime } = cluster;
    const { router } = cluster.node(1);
    // Every piece arrives twice.
    const session = sessionOf(cluster, async (shard, request) => {
      if (request.kind === "upload") await router.ask(shard, request);
      return router.ask(shard, request);
    });
    const upload = await runtime.settle(session.upload("t", [BATCH.slice(0, 1000), BATCH.slice(1000)], SENT));
    expect(await heldBytes(cluster)).toBe(3 * upload.sent!.sender.sent.get(upload.key)!.uploader.bytes);
    expect(await read(cluster, "t")).toBeUndefined();
    const refused = session.transact((tx) => tx.load(upload, { ifVersion: 1 as never }));
    await expect(runtime.settle(refused)).rejects.toMatchObject({ code: "KHONSU_VERSION_MISMATCH" });
    await runtime.settle(session.transact((tx) => tx.load(upload, { mode: "append" })));
    const again = session.transact((tx) => tx.load(upload, { mode: "append" }));
    await expect(runtime.settle(again)).rejects.toMatchObject({
      code: "KHONSU_UPLOAD_LOST",
      retryable: false,
    });
    expect([await read(cluster, "t"), await heldBytes(cluster)]).toEqual([ROWS, 0]);
  }));

test("a transaction cannot read or write a key after load", () =>
  withUploads({}, async (cluster) => {
    const session = sessionOf(cluster);
    const upload = await cluster.runtime.settle(session.upload("t", [BATCH], SENT));
    const tx = session.begin();
    tx.load(upload);
    await expect(tx.read("t")).rejects.toMatchObject({ code: "KHONSU_INVALID_OPTION" });
    expect(() => tx.append("t", BATCH)).toThrow(/after load/);
  }));

test.each(["lost", "changed"])(
  "UP-2: a commit with a %s piece is rejected, and its retry uploads again",
  (fault) =>
    withUploads({ shards: 1 }, async (cluster) => {
      const { router } = cluster.node(1);
      let first: number | undefined;
      const session = sessionOf(cluster, async (shard, request) => {
        if (request.kind !== "upload") return router.ask(shard, request);
        first ??= request.upload;
        if (request.upload !== first || request.piece !== 2) return router.ask(shard, request);
        const parts = request.parts.map((part) => part.map((byte) => byte ^ 1));
        return router.ask(shard, fault === "lost" ? { ...request, piece: 99 } : { ...request, parts });
      });
      let attempts = 0;
      await cluster.runtime.settle(
        session.transact((tx) => {
          attempts++;
          tx.write("t", BATCH);
        }),
      );
      expect([attempts, await read(cluster, "t")]).toEqual([2, ROWS]);
    }),
);

test("UP-3: a prepared transaction keeps its pieces against a drop, through restarts", () =>
  withUploads({ restores: 1 }, async (cluster) => {
    const { runtime } = cluster;
    const { clock, router } = cluster.node(1);
    const upload = await runtime.settle(sessionOf(cluster).upload(ODD, [BATCH], SENT));
    const shard = router.placement.shardOf(ODD);
    const tx = new ClusterSession({
      shards: router,
      clock,
      runtime,
      coordinator: {
        recover: () => Promise.reject(new Error("not used")),
        commit: async ({ birth, random }, requests) => {
          const id = { birth, random, home: 1 - shard };
          const request = requests.get(shard)!;
          const vote = await router.callParticipant(shard, {
            kind: "prepare",
            id,
            participants: [0, 1],
            request,
          });
          if (vote.kind !== "prepared") throw new Error(vote.kind);
          await upload[Symbol.asyncDispose]();
          const outcome = { kind: "committed", value: vote.value } as const;
          await router.callParticipant(shard, { kind: "decide", id, outcome });
          return outcome;
        },
      },
    }).begin();
    tx.load(upload);
    await runtime.settle(tx.commit());
    expect([await read(cluster, ODD), await heldBytes(cluster)]).toEqual([ROWS, 0]);
  }));

test("UP-4: the pieces of a client that died are dropped, and those of a slow one are kept", () =>
  withUploads({ shards: 1, uploads: { timeoutMs: 4000 } }, async (cluster) => {
    const { runtime } = cluster;
    const { router } = cluster.node(1);
    let requests = 0;
    const dying = sessionOf(cluster, (shard, request) =>
      request.kind === "upload" && ++requests > 4 ? new Promise(() => {}) : router.ask(shard, request),
    );
    void dying.transact((tx) => tx.write("dead", BATCH));
    expect(await heldBytes(cluster)).toBeGreaterThan(0);
    const session = sessionOf(cluster);
    const upload = await runtime.settle(session.upload("slow", [BATCH], SENT));
    await runtime.elapse(20_000);
    await runtime.settle(session.transact((tx) => tx.load(upload)));
    expect([await read(cluster, "dead"), await read(cluster, "slow"), await heldBytes(cluster)]).toEqual([
      undefined,
      ROWS,
      0,
    ]);
  }));

test("an upload continues after its leader crashes", () =>
  withUploads({ shards: 1 }, async (cluster) => {
    await cluster.until(() => cluster.leaderOf(0) !== undefined);
    const leader = cluster.leaderOf(0)!;
    const other = (leader % 3) + 1;
    function* batches(): Generator<RecordBatch> {
      yield BATCH.slice(0, 2500);
      cluster.crash(leader);
      yield BATCH.slice(2500);
    }
    const session = sessionOf(cluster, undefined, other);
    const upload = await cluster.runtime.settle(session.upload("t", batches(), SENT));
    await cluster.runtime.settle(session.transact((tx) => tx.load(upload)));
    expect(await read(cluster, "t", other)).toEqual(ROWS);
  }));

test("UP-5: a transaction beyond the memory limit is rejected before its first piece, and a stream at the limit", () => {
  let admitted = 0;
  const refusal = (_: number, total: number) => {
    if (total > 100_000) return "limits.memoryPercent is 80";
    admitted++;
    return undefined;
  };
  return withUploads({ shards: 1, uploads: { refusal } }, async (cluster) => {
    const session = sessionOf(cluster);
    const expected = { code: "KHONSU_STORAGE_FULL", message: "limits.memoryPercent is 80" };
    await expect(
      cluster.runtime.settle(session.transact((tx) => tx.write("t", BATCH))),
    ).rejects.toMatchObject(expected);
    expect(admitted).toBe(0);
    await expect(cluster.runtime.settle(session.upload("t", [BATCH, BATCH], SENT))).rejects.toMatchObject(
      expected,
    );
    expect(await heldBytes(cluster)).toBe(0);
  });
});

test("a single row above the limit is rejected with a specific error, and nothing is kept", () =>
  withUploads({ shards: 1 }, async (cluster) => {
    const rows = Note.toBatch(ROWS.with(2000, { id: 2000, text: "x".repeat(MESSAGE_BYTES) }));
    await expect(
      cluster.runtime.settle(sessionOf(cluster).transact((tx) => tx.write("t", rows))),
    ).rejects.toMatchObject({
      code: "KHONSU_TRANSACTION_TOO_LARGE",
      message: expect.stringMatching(/"t": row 2001 alone takes \d+ bytes, and limits.messageBytes/),
    });
    expect([await read(cluster, "t"), await heldBytes(cluster)]).toEqual([undefined, 0]);
  }));

test("UP-8: an upload follows its key through a split, and so does the declared table", () =>
  withUploads({ shards: 1 }, async (cluster) => {
    const { runtime } = cluster;
    const session = sessionOf(cluster);
    const upload = await runtime.settle(session.upload(MOVED, [BATCH], SENT));
    await migration(cluster, { kind: "split", shard: 0 });
    await runtime.settle(
      session.transact(async (tx) => {
        await tx.defineTable(MOVED, Note);
        tx.load(upload, { mode: "append" });
      }),
    );
    expect(await heldBytes(cluster)).toBe(0);
    await migration(cluster, { kind: "merge", shard: 1, into: 0 });
    const list = await runtime.settle(session.transact((tx) => internalsOf(tx).listTables()));
    expect(list).toMatchObject([{ key: MOVED, rows: 3000, definition: { key: ["id"] } }]);
    expect(await read(cluster, MOVED)).toEqual(ROWS);
  }));

test("UP-9: a transaction keeps its snapshot through an upload that takes longer than the retention", () =>
  withUploads({ shards: 1, retention: { snapshotMs: 12_000 } }, async (cluster) => {
    const { runtime } = cluster;
    const { router } = cluster.node(1);
    const writer = sessionOf(cluster);
    const slow = sessionOf(cluster, async (shard, request) => {
      if (request.kind === "upload" && request.step === "add") {
        await runtime.sleep(4000);
        await writer.transact((tx) => tx.write("other", Note.toBatch(notes(0, 1))));
      }
      return router.ask(shard, request);
    });
    await runtime.settle(writer.transact((tx) => tx.write("other", BATCH)));
    const committed = slow.transact(
      async (tx) => {
        await tx.read("t");
        tx.write("t", Note.toBatch(notes(0, 15_000)));
      },
      { maxRetries: 0 },
    );
    await expect(runtime.settle(committed)).resolves.toBeUndefined();
  }));

test("a duplicate in an uploaded table is rejected, and the table is unchanged", () =>
  withUploads({ shards: 1 }, async (cluster) => {
    const session = sessionOf(cluster);
    await cluster.runtime.settle(session.transact((tx) => tx.defineTable("t", Note)));
    const twice = session.transact((tx) => tx.write("t", Note.toBatch([...ROWS, { id: 7, text: "again" }])));
    await expect(cluster.runtime.settle(twice)).rejects.toMatchObject({ code: "KHONSU_CONSTRAINT_VIOLATED" });
    expect([await read(cluster, "t"), await heldBytes(cluster)]).toEqual([[], 0]);
  }));

test.each([
  ["after its first piece", 2000],
  ["before its first piece", 1],
  ["before it begins", 0],
])("UP-8: an upload survives a merge of its shard %s", (_, rowsBefore) =>
  withUploads({ retention: { outcomeMs: 1000 }, restores: 0 }, async (cluster) => {
    const { runtime } = cluster;
    const session = outsideSession(cluster);
    await runtime.settle(session.transact((tx) => tx.defineTable(ODD, Note)));
    const merged = Promise.withResolvers<void>();
    async function* batches(): AsyncGenerator<RecordBatch> {
      if (rowsBefore > 0) yield BATCH.slice(0, rowsBefore);
      await merged.promise;
      yield BATCH.slice(rowsBefore);
    }
    const uploading = session.upload(ODD, batches(), SENT);
    await runtime.elapse(500);
    await migration(cluster, { kind: "merge", shard: 1, into: 0 });
    await runtime.elapse(4000);
    merged.resolve();
    const upload = await runtime.settle(uploading);
    await runtime.settle(session.transact((tx) => tx.load(upload), { maxRetries: 0 }));
    expect([await read(cluster, ODD), await heldBytes(cluster)]).toEqual([ROWS, 0]);
    await cluster.until(() => shardsOf(cluster.directory.state!).length === 1);
  }),
);

test("UP-8: a shard without keys begins no upload, because its removal may have begun", () =>
  withUploads({}, async (cluster) => {
    const session = outsideSession(cluster);
    await cluster.runtime.settle(session.transact((tx) => tx.defineTable(ODD, Note)));
    await migration(cluster, { kind: "merge", shard: 1, into: 0 });
    // A session may learn of the merge before it sends a piece, so the shard is also asked directly.
    const first = {
      kind: "upload",
      step: "renew",
      upload: 1,
      piece: 0,
      parts: [],
      expectedBytes: 0,
    } as const;
    expect(await cluster.runtime.settle(cluster.node(1).router.ask(1, first))).toMatchObject({
      kind: "moved",
    });
    await cluster.runtime.settle(session.upload(ODD, [BATCH], SENT));
    const holders = machines(cluster).filter(({ uploads }) => uploads.byteLength > 0);
    expect(new Set(holders.map(({ shard }) => shard))).toEqual(new Set([0]));
  }));

test("an upload of batches without rows writes an empty table", () =>
  withUploads({ shards: 1 }, async (cluster) => {
    const session = sessionOf(cluster);
    const upload = await cluster.runtime.settle(session.upload("t", [BATCH.slice(0, 0)], SENT));
    await cluster.runtime.settle(session.transact((tx) => tx.load(upload)));
    expect(await read(cluster, "t")).toEqual([]);
  }));

test("a large table that replaces another is indexed by its shard, and only a small one by the client", () =>
  inCluster({ nodes: 1, shards: 1 }, async (cluster) => {
    const definition = { key: ["id"], indexes: [], retiredColumns: [], retiredIndexes: [] };
    const replace = async (length: number, last: number) => {
      const id = Int32Array.from({ length }, (_, i) => i).with(-1, last);
      let isBuffered = false;
      const replacing = cluster
        .node(1)
        .session()
        .transact(async (tx) => {
          internalsOf(tx).replaceTable("t", tableFromArrays({ id }).batches[0]!, definition);
          isBuffered = await tx.has("t");
        });
      const outcome = await cluster.runtime
        .settle(replacing)
        .catch(({ code, index, value }) => [code, index, value]);
      return [isBuffered, outcome];
    };
    const duplicate = ["KHONSU_CONSTRAINT_VIOLATED", "primary key", "7"];
    expect(await replace(100, 7)).toEqual([false, duplicate]);
    expect(await replace(20_000, 7)).toEqual([true, duplicate]);
    expect(await replace(20_000, -1)).toEqual([true, undefined]);
  }));

test("TB-3: uploaded rows create a table without the columns of later nulls", () =>
  withUploads({}, async (cluster) => {
    const columns = { id: new Int32(), text: new Utf8() };
    const Wide = rowType({ ...columns, extra: optional(new Int32()) }, { key: "id" });
    await using tx = sessionOf(cluster).begin({ onConflict: "replace" });
    await cluster.runtime.settle(tx.describeTable("t"));
    tx.table("t", rowType(columns, { key: "id" })).upsert(ROWS[0]!);
    for (const row of ROWS.slice(1)) tx.table("t", Wide).upsert({ ...row, extra: null });
    await cluster.runtime.settle(tx.commit());
    const table = await cluster.runtime.settle(sessionOf(cluster).transact((last) => last.read("t")));
    expect([table!.numRows, table!.numCols]).toEqual([ROWS.length, 2]);
  }));
