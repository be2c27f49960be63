/** TX-54: a node with a small heap refuses what does not fit, whether a client or the node runs the body. */
import { connectApp } from "@khonsu/app/client";
import { tableFromArrays } from "apache-arrow";
import { expect, test, vi } from "vitest";
import type points from "./app/points.ts";
import { Point } from "./app/points.ts";
import { runKhonsu, testPath } from "./run-khonsu.ts";
import { serveWithHeap } from "./small-heap.ts";

const ROWS = 1_000_000;

test("changes of too many rows are refused, and the node keeps serving and restarts", async () => {
  const settings = { placement: { shards: 1 }, app: { module: testPath("app/points.ts") } };
  const { address, client, restart } = await serveWithHeap(128, settings);
  await using _ = client;
  const id = Int32Array.from({ length: ROWS }, (_, i) => i);
  await client.transact((tx) => tx.write("points", tableFromArrays({ id, x: id })));
  const count = () => client.transact((tx) => tx.table("points", Point).count());
  const deleteBelow = (end: number) =>
    client.transact((tx) => tx.table("points", Point).deleteRange({ to: [end] }));
  const sql = (statement: string) => runKhonsu("sql", statement, "--address", address);

  await expect(deleteBelow(300_000)).rejects.toMatchObject({
    code: "KHONSU_STORAGE_FULL",
    message: expect.stringContaining("more memory than its shard has free"),
  });

  const api = connectApp<typeof points>({ addresses: [address] });
  try {
    await expect(api.clear()).rejects.toMatchObject({ code: "STORAGE_FULL" });
    await expect(api.list()).rejects.toMatchObject({ code: "STORAGE_FULL" });
  } finally {
    api.close();
  }

  for (const statement of ["DELETE FROM points WHERE id > 0", "DELETE FROM points WHERE x < 300000"])
    expect(await sql(statement)).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(/KHONSU_STORAGE_FULL.*more memory than the node has free/),
    });
  expect(await count()).toBe(ROWS);

  // The node limits how often it forces a collection, so the garbage of the refusals may still count as data.
  expect(await vi.waitFor(() => deleteBelow(20_000), { timeout: 10_000, interval: 500 })).toBe(20_000);
  await restart();
  expect(await count()).toBe(ROWS - 20_000);
});

test("indexes that do not fit are refused, and one that fits is built in a small heap and restored", async () => {
  const { client, restart } = await serveWithHeap(128, { placement: { shards: 1 } }, 640);
  await using _ = client;
  const id = Int32Array.from({ length: ROWS }, (_, i) => i);
  await client.transact((tx) => tx.write("points", tableFromArrays({ id, x: id.toReversed() })));
  const define = (count: number) => {
    const indexes = Object.fromEntries(Array.from({ length: count }, (_, i) => [`byX${i}`, { on: ["x"] }]));
    return client.transact((tx) => tx.defineTable("points", { key: "id", indexes }));
  };

  await expect(define(16)).rejects.toMatchObject({
    code: "KHONSU_STORAGE_FULL",
    message: expect.stringContaining("more memory than its shard has free"),
  });
  await define(1);
  await restart();
  const below = client.transact((tx) =>
    tx
      .table("points")
      .by("byX0")
      .count({ to: [10] }),
  );
  expect(await below).toBe(10);
});
