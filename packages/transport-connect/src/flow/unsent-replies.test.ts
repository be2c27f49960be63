/** CL-17: which streams are closed when callers leave too much unread. */
import { Writable } from "node:stream";
import { expect, test } from "vitest";
import { UnsentReplies } from "./unsent-replies.ts";

const MIB = 2 ** 20;

function streamOf(unsent: UnsentReplies, address: string, account?: string) {
  const waiting: (() => void)[] = [];
  const output = new Writable({ write: (_chunk, _encoding, done) => void waiting.push(done) });
  const backlog = unsent.open(output, address);
  if (account !== undefined) backlog.chargeTo(account);
  return {
    output,
    send(mebibytes: number): void {
      output.write(Buffer.allocUnsafe(mebibytes * MIB));
      backlog.update();
    },
    read(): void {
      while (waiting.length > 0) waiting.shift()!();
    },
  };
}

const closed = (streams: readonly { readonly output: Writable }[]) =>
  streams.map(({ output }) => output.destroyed);

test("a user above the share loses the stream that stalled first, and nobody else loses one", () => {
  const unsent = new UnsentReplies(8 * MIB);
  const other = streamOf(unsent, "a", "user bob");
  const own = [1, 2, 3, 4].map(() => streamOf(unsent, "a", "user ann"));
  other.send(1);
  for (const stream of own) stream.send(2);
  expect(closed([other, ...own])).toEqual([false, true, false, false, false]);
});

test("above the node's limit, the caller who holds the most pays, with a stream that does not read", () => {
  const unsent = new UnsentReplies(6 * MIB);
  const modest = streamOf(unsent, "a");
  const [idle, reading, stalled, last] = [1, 2, 3, 4].map(() => streamOf(unsent, "b"));
  modest.send(2);
  reading!.send(2);
  stalled!.send(2);
  reading!.read();
  reading!.send(2);
  last!.send(3);
  expect(closed([modest, idle!, reading!, stalled!, last!])).toEqual([false, false, false, false, false]);
  reading!.send(1);
  expect(closed([modest, idle!, reading!, stalled!, last!])).toEqual([false, false, false, true, false]);
});

test("one reply may be larger than the limit, and what is read or closed counts no longer", async () => {
  const unsent = new UnsentReplies(4 * MIB);
  const [large, small] = [streamOf(unsent, "a"), streamOf(unsent, "a")];
  large.send(10);
  small.send(1);
  expect([...closed([large, small]), unsent.room]).toEqual([false, false, 0]);
  large.read();
  small.output.destroy();
  await expect.poll(() => unsent.room).toBe(4 * MIB);
});
