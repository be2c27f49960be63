/**
 * Tests the encoding of messages between replicas (WIRE-11). Each kind round-trips, and protobuf's own
 * runtime gives the same bytes. Damaged or random bytes are rejected with the right code, or give a valid
 * message.
 */
import { fromBinary, fromJson, type Message, toBinary } from "@bufbuild/protobuf";
import type { Entry, ReplicaId, Slot } from "@khonsu/paxos";
import { isIntact } from "@khonsu/paxos/internal";
import { howMany } from "@khonsu/properties/how-many";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { schemaOf } from "../../../cluster/test/protobuf.ts";
import { envelope, envelopeOf, KINDS } from "../../test/helpers/envelopes.ts";
import { TransportError } from "../errors.ts";
import { decodeEnvelope, encodeEnvelope } from "./envelope-codec.ts";
import { EnvelopeEncoder } from "./envelope-encoder.ts";

const EnvelopeSchema = schemaOf("paxos.v1.Envelope");
const REFUSAL_CODES = schemaOf("paxos.v1.ForwardRefused").field.code!.enum!.value;

test.each(KINDS)("%s round-trips", async (kind) => {
  await fc.assert(
    fc.property(envelopeOf(kind), (sent) => {
      expect(decodeEnvelope(encodeEnvelope(sent))).toEqual(sent);
    }),
  );
});

test("the shared buffer yields the same bytes, also for a message to several replicas", async () => {
  const encoder = new EnvelopeEncoder();
  const receivers = fc.array(fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }), { maxLength: 3 });
  await fc.assert(
    fc.property(envelope, receivers, (first, others) => {
      for (const to of [first.to, ...others]) {
        const sent = { ...first, to: to as ReplicaId };
        expect(Buffer.from(encoder.encode(sent))).toEqual(Buffer.from(encodeEnvelope(sent)));
      }
      const elsewhere = { ...first, from: first.to, to: first.from };
      expect(Buffer.from(encoder.encode(elsewhere))).toEqual(Buffer.from(encodeEnvelope(elsewhere)));
    }),
  );
});

interface TheirEnvelope {
  readonly from: bigint;
  readonly to: bigint;
  readonly message: { readonly case: string; readonly value: unknown };
}

/** The runtime's value for a field, looked up by our name. */
function fieldOf(message: Record<string, unknown>, key: string): unknown {
  return message[key === "configuration" && "membership" in message ? "membership" : key];
}

/** Asserts that the runtime's message equals ours. */
function expectSame(theirs: unknown, ours: unknown): void {
  if (ours === "majority") expect(theirs).toBeUndefined();
  else if (typeof ours === "number") expect(theirs).toBe(typeof theirs === "bigint" ? BigInt(ours) : ours);
  else if (typeof ours === "string")
    expect(`KHONSU_${REFUSAL_CODES[theirs as number]!.localName}`).toBe(ours);
  else if (ours instanceof Uint8Array) expect(theirs).toEqual(ours);
  else if (Array.isArray(ours)) {
    const items = theirs as unknown[];
    expect(items).toHaveLength(ours.length);
    for (const [i, item] of ours.entries()) expectSame(items[i], item);
  } else if (typeof ours === "object" && ours !== null) {
    for (const [key, value] of Object.entries(ours)) {
      if (key !== "kind") expectSame(fieldOf(theirs as Record<string, unknown>, key), value);
    }
  } else expect(theirs).toBe(ours);
}

test.each(KINDS)("%s: protobuf's own runtime reads the same, and writes the same bytes", async (kind) => {
  await fc.assert(
    fc.property(envelopeOf(kind), (sent) => {
      const bytes = encodeEnvelope(sent);
      const theirs = fromBinary(EnvelopeSchema, bytes) as Message & TheirEnvelope;
      expect(theirs.message.case).toBe(kind);
      expectSame(theirs.from, sent.from);
      expectSame(theirs.to, sent.to);
      expectSame(theirs.message.value, sent.message);
      expect(toBinary(EnvelopeSchema, theirs)).toEqual(bytes);
    }),
  );
});

test("entry checksums are transmitted, so a command corrupted in transit is detected", async () => {
  await fc.assert(
    fc.property(envelopeOf("accept"), (sent) => {
      const { message } = decodeEnvelope(encodeEnvelope(sent));
      if (message.kind !== "accept") throw new Error("unreachable");
      message.entries.forEach((entry, i) => {
        const at = (message.first + i) as Slot;
        expect(isIntact(entry, at)).toBe(true);
        if (entry.kind !== "command" || entry.command.length === 0) return;
        const command = entry.command.slice();
        command[0]! ^= 1;
        expect(isIntact({ ...entry, command } satisfies Entry, at)).toBe(false);
      });
    }),
  );
});

test("a decoded command retains only its own bytes", async () => {
  await fc.assert(
    fc.property(envelopeOf("accept"), (sent) => {
      const batch = Buffer.concat([Buffer.alloc(1000), encodeEnvelope(sent)]);
      const { message } = decodeEnvelope(batch.subarray(1000));
      if (message.kind !== "accept") throw new Error("unreachable");
      for (const entry of message.entries) {
        if (entry.kind === "command") expect(entry.command.buffer.byteLength).toBe(entry.command.length);
      }
    }),
  );
});

/** Decodes, or fails with the only permitted error. */
function tryDecode(bytes: Uint8Array): void {
  try {
    decodeEnvelope(bytes);
  } catch (error) {
    expect(error).toBeInstanceOf(TransportError);
    expect(error).toMatchObject({ code: "KHONSU_FRAME_MALFORMED" });
  }
}

test("arbitrary bytes decode to an envelope or are rejected as malformed", async () => {
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), tryDecode), { numRuns: howMany(200, 2000) });
});

test("mutated, truncated and extended bytes decode to an envelope or are rejected as malformed", async () => {
  const change = fc.record({
    at: fc.nat(),
    to: fc.nat(255),
    cut: fc.nat(),
    more: fc.uint8Array({ maxLength: 9 }),
  });
  await fc.assert(
    fc.property(envelope, change, (sent, { at, cut, more, to }) => {
      const bytes = encodeEnvelope(sent);
      const changed = bytes.slice();
      changed[at % bytes.length] = to;
      tryDecode(changed);
      tryDecode(bytes.subarray(0, cut % bytes.length));
      tryDecode(Uint8Array.of(...bytes, ...more));
    }),
    { numRuns: howMany(100, 1000) },
  );
});

test("unknown and missing fields are rejected", () => {
  const retired = fromJson(EnvelopeSchema, { retired: {} });
  const bytes = toBinary(EnvelopeSchema, retired);
  expect(decodeEnvelope(bytes).message).toEqual({ kind: "retired" });
  const malformed = (...added: number[]) =>
    expect(() => decodeEnvelope(Uint8Array.of(...added))).toThrow(
      expect.objectContaining({ code: "KHONSU_FRAME_MALFORMED" }),
    );
  malformed(...bytes, ...bytes); // two messages
  malformed(...bytes, 0xba, 1, 0); // field 23
  malformed(); // none
  malformed(0x3a, 0); // a nack without ballots
  malformed(0x2a, 2, 0x0a, 5); // a prepare whose ballot is longer than it
  malformed(0x62, 9, 8, 255, 255, 255, 255, 255, 255, 255, 255); // an integer above 2^53
});
