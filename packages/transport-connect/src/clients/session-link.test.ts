/** Tests when a client abandons a node that does not respond. */
import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { ManualClock } from "../../test/helpers/manual-clock.ts";
import { DescribeResponseSchema } from "../gen/khonsu/client/v1/client_pb.ts";
import { NO_HANDLERS, type PeerStream } from "../peers/peer-stream.ts";
import { SessionLink } from "./session-link.ts";

const MIB = 2 ** 20;

/** A link to a node that never sends anything, with a manually advanced clock. */
function silentLink() {
  const clock = new ManualClock();
  const stream: PeerStream = { handlers: NO_HANDLERS, write: () => true, end: () => {} };
  const link = new SessionLink({
    address: "a:1",
    stream,
    description: create(DescribeResponseSchema, {
      questionsMax: 10,
      waitsMax: 10,
      questionBytesMax: 8 * MIB,
    }),
    runtime: clock,
    idleMs: 10_000,
    busyMs: 250,
    silenceMs: 1000,
    onSilent: () => {},
    onClock: () => {},
    onLeaders: () => {},
    scheduler: { schedule: (run) => run(), hasLeft() {} },
    onEnd: () => {},
  });
  return { link, clock };
}

const callingWith = (bytes: number) => ({
  shard: undefined,
  body: new Uint8Array(bytes),
  timeoutMs: 0,
  isWait: false,
  isSent: false,
});

test("a node that stays silent during a request is abandoned, with extra time for large requests", async () => {
  for (const [bytes, timeoutMs] of [
    [100, 1000],
    [5 * MIB, 6000],
  ] as const) {
    const { link, clock } = silentLink();
    clock.pass(60_000);
    let error: unknown;
    const request = link.call(callingWith(bytes), 1e6);
    const settled = request.catch((reason: unknown) => {
      error = reason;
    });
    clock.pass(timeoutMs);
    await Promise.resolve();
    expect(error).toBeUndefined();
    clock.pass(1000);
    await settled;
    expect(error).toMatchObject({ code: "KHONSU_PEER_UNREACHABLE" });
  }
});

test("a client that was busy does not mistake the node for silent", async () => {
  const { link, clock } = silentLink();
  let error: unknown;
  link.call(callingWith(100), 1e6).catch((reason: unknown) => {
    error = reason;
  });
  for (let pause = 0; pause < 2; pause++) {
    clock.stall(5000);
    await Promise.resolve();
    expect(error).toBeUndefined();
  }
  clock.pass(1000);
  await Promise.resolve();
  expect(error).toMatchObject({ code: "KHONSU_PEER_UNREACHABLE" });
});
