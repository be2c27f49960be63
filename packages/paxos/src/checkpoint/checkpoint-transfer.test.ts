import { expect, test } from "vitest";
import type { Context } from "../context.ts";
import { crc32c } from "../log/checksum.ts";
import { Log } from "../log/log.ts";
import { NO_SLOT, slot } from "../log/slot.ts";
import type { MessageOf } from "../message.ts";
import { resolveOptions } from "../options.ts";
import { Outbox } from "../outbox.ts";
import { replicaId } from "../replica-id.ts";
import { checkpointDataAt } from "../testing/record-stream.ts";
import type { Checkpoint } from "./checkpoint.ts";
import { CheckpointTransfer } from "./checkpoint-transfer.ts";

const [SELF, SOURCE, OTHER] = [replicaId(1), replicaId(2), replicaId(3)];
const { checkpoint, checkpointData } = checkpointDataAt(30, 100);

function contextOf(): Context {
  const options = resolveOptions({ self: SELF, seed: 1, start: { kind: "join" } });
  return { self: SELF, options, outbox: new Outbox(SELF), log: new Log(NO_SLOT), now: 0, elapsed: 0 };
}

function piece(offset: number, length = 40, of: Checkpoint = checkpoint): MessageOf<"chunk"> {
  const bytes = checkpointData.slice(offset, offset + length);
  return { kind: "chunk", checkpoint: of, offset, bytes, checksum: crc32c(bytes) };
}

test("PX-10 a checkpoint is complete once all chunks have arrived in order and the overall checksum matches", () => {
  const transfer = new CheckpointTransfer(contextOf(), undefined);
  expect(transfer.onOffer(SOURCE, checkpoint)).toBeUndefined();
  expect(transfer.onChunk(SOURCE, piece(0))).toBeUndefined();
  expect(transfer.onChunk(SOURCE, piece(0))).toBeUndefined();
  expect(transfer.onChunk(OTHER, piece(40))).toBeUndefined();
  expect(transfer.onChunk(SOURCE, { ...piece(40), checksum: 0 })).toBeUndefined();
  expect(transfer.progress?.received).toBe(40);
  expect(transfer.onChunk(SOURCE, piece(40))).toBeUndefined();
  expect(transfer.onChunk(SOURCE, piece(80))).toBe(checkpoint);
});

test("a checkpoint with valid chunks but a wrong overall checksum yields to another source, or is fetched again if there is none", () => {
  const wrong = { ...checkpoint, slot: slot(31), checksum: checkpoint.checksum + 1 };
  const context = contextOf();
  const transfer = new CheckpointTransfer(context, undefined);
  transfer.onOffer(SOURCE, wrong);
  expect(transfer.onChunk(SOURCE, piece(0, 100, wrong))).toBeUndefined();
  expect(transfer.active).toBe(false);
  transfer.onOffer(SOURCE, wrong);
  expect(transfer.active).toBe(false);
  // The older checkpoint from another source is received completely, although the corrupt newer one is
  // offered again meanwhile.
  transfer.onOffer(OTHER, checkpoint);
  context.now += 1000;
  transfer.onOffer(SOURCE, wrong);
  expect(transfer.progress?.checkpoint).toBe(checkpoint);
  transfer.stop();
  transfer.onOffer(SOURCE, wrong);
  expect(transfer.progress?.received).toBe(0);
});

test("PX-10 chunks received before a restart are reused, even all of them, but not those of another checkpoint", () => {
  const half = { checkpoint, received: 40, running: crc32c(checkpointData.subarray(0, 40)) };
  const transfer = new CheckpointTransfer(contextOf(), half);
  transfer.onOffer(SOURCE, checkpoint);
  expect(transfer.progress?.received).toBe(40);
  const whole = { checkpoint, received: 100, running: crc32c(checkpointData) };
  expect(new CheckpointTransfer(contextOf(), whole).onOffer(SOURCE, checkpoint)).toBe(checkpoint);
  const newer = new CheckpointTransfer(contextOf(), whole);
  newer.onOffer(SOURCE, { ...checkpoint, slot: slot(31) });
  expect(newer.progress?.received).toBe(0);
});

test("PX-10 a local checkpoint at the same slot ends the transfer, since the received chunks may be deleted", () => {
  const transfer = new CheckpointTransfer(contextOf(), undefined);
  transfer.onOffer(SOURCE, checkpoint);
  transfer.onChunk(SOURCE, piece(0));
  transfer.supersede(slot(29));
  expect(transfer.active).toBe(true);
  transfer.supersede(slot(30));
  expect(transfer.active).toBe(false);
  expect(transfer.onChunk(SOURCE, piece(40))).toBeUndefined();
});

test("an unresponsive source is retried, and abandoned after an election timeout", () => {
  const context = contextOf();
  const transfer = new CheckpointTransfer(context, undefined);
  transfer.onOffer(SOURCE, checkpoint);
  for (let tick = 0; tick < 30; tick++) {
    context.now++;
    transfer.onTick();
  }
  expect(transfer.active).toBe(false);
  const requests = context.outbox.take(0).filter((effect) => effect.kind === "send");
  expect(requests.length).toBe(4);
  transfer.onOffer(OTHER, checkpoint);
  expect(transfer.active).toBe(true);
});

test("a source that keeps offering its checkpoint without sending a chunk is still abandoned", () => {
  const context = contextOf();
  const transfer = new CheckpointTransfer(context, undefined);
  for (let tick = 0; tick < 30; tick++) {
    if (tick === 0 || transfer.active) transfer.onOffer(SOURCE, checkpoint);
    context.now++;
    transfer.onTick();
  }
  expect(transfer.active).toBe(false);
  expect(context.outbox.take(0).filter((effect) => effect.kind === "send").length).toBe(4);
});

test("a chunk that arrives after its source was abandoned counts, and the next one may take as long", () => {
  const context = contextOf();
  const transfer = new CheckpointTransfer(context, undefined);
  const pass = (timeouts: number) => {
    for (let tick = 0; tick < timeouts * context.options.electionTimeoutTicks; tick++) {
      context.now++;
      transfer.onTick();
    }
  };
  transfer.onOffer(SOURCE, checkpoint);
  pass(2);
  expect(transfer.active).toBe(false);
  transfer.onOffer(OTHER, checkpoint);
  transfer.onChunk(SOURCE, piece(0));
  pass(2);
  expect(transfer.progress?.received).toBe(40);
  pass(4);
  expect(transfer.active).toBe(false);
});
