/** Compares the estimate of a key's copy with the bytes that a first pass sends (SH-24). */
import { type Runtime, rowType } from "@khonsu/core";
import { TIMESTAMP_MAX } from "@khonsu/core/isolation";
import { Int32, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { World } from "../../test/migration-world.ts";
import { digestOf } from "../replica/migration-digest.ts";
import type { ClusterSession } from "../session/cluster-session.ts";
import { estimateCopy } from "./copy-estimate.ts";
import { PIECE_BYTES, toPieces } from "./pieces.ts";

const Note = rowType({ id: new Int32(), text: new Utf8() }, { key: "id" });
const notes = (length: number) =>
  Note.toBatch(Array.from({ length }, (_, id) => ({ id, text: "x".repeat(2000) })));

const rewrite = (large: string, small: string) => async (session: ClusterSession) => {
  for (let i = 0; i < 10; i++) await session.transact((tx) => tx.write(large, notes(100)));
  for (let i = 0; i < 50; i++) await session.transact((tx) => tx.write(small, notes(1)));
};

async function deleteMost(session: ClusterSession, world: World) {
  await session.transact((tx) => tx.defineTable("moves", Note));
  await session.transact((tx) => tx.append("moves", notes(500)));
  await world.pause(5000);
  await session.transact((tx) => tx.table("moves", Note).deleteRange({ to: [450] }));
}

async function deleteMostAndDrop(session: ClusterSession, world: World) {
  await deleteMost(session, world);
  await session.transact((tx) => tx.delete("moves"));
}

test.each([
  ["large old versions that move", rewrite("moves", "stays")],
  ["large old versions that stay", rewrite("stays", "moves")],
  ["deleted rows that are still retained", deleteMost],
  ["deleted rows of a dropped table", deleteMostAndDrop],
])("the estimate fits %s", (_, write) => {
  const world = new World(1);
  world.restores = 0;
  return world.until(async () => {
    await world.open();
    await write(world.node.session(), world);
    const { versions } = world.node.replicaOf(0)!.log.machine;
    const { bufferBytes } = await estimateCopy(versions, (key) => key === "moves", world.runtime);
    const moving = [...versions.capture()].filter(({ key }) => key === "moves");
    const parts = [...toPieces(moving, undefined, TIMESTAMP_MAX, PIECE_BYTES)].flat();
    const sent = parts.flatMap(({ chunks = [] }) => chunks).reduce((sum, { length }) => sum + length, 0);
    expect(bufferBytes).toBeGreaterThanOrEqual(sent);
    expect(bufferBytes).toBeLessThan(3 * sent);
  });
});

test.each(["estimate", "digest"])("the %s of a few slow keys lets other work run", (kind) => {
  const world = new World(1);
  world.restores = 0;
  return world.until(async () => {
    await world.open();
    for (let i = 0; i < 20; i++) await world.node.session().transact((tx) => tx.write(`key ${i}`, notes(1)));
    const { machine } = world.node.replicaOf(0)!.log;
    let [now, turns] = [0, 0];
    const runtime: Runtime = {
      ...world.runtime,
      now: () => now,
      schedule: (milliseconds, run) => {
        turns++;
        return world.runtime.schedule(milliseconds, run);
      },
    };
    const takeMillisecond = () => ++now > 0;
    if (kind === "estimate") await estimateCopy(machine.versions, takeMillisecond, runtime);
    else await digestOf(machine, takeMillisecond, TIMESTAMP_MAX, runtime);
    expect(turns).toBeGreaterThanOrEqual(4);
  });
});
